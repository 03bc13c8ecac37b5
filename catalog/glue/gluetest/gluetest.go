// Package gluetest provides an in-memory Glue Data Catalog for tests. It implements the JSON protocol, enforces Glue's limits, and stores definitions
// unchanged.
package gluetest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/winnowdb/winnow/catalog/glue"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/proto/hmspb"
)

// page is the maximum number of items in a response. Glue's own pages are longer.
const page = 100

// Server is a fake Glue Data Catalog that listens on the loopback interface.
type Server struct {
	// Before, if not nil, can fail a call by returning an error code. The code "lost" closes the connection after the call has been executed, and
	// "later" defers all partitions of a batch.
	Before func(operation string) (code string)

	t       testing.TB
	address string
	service *glue.Service // by which definitions are added

	mu     sync.Mutex
	http   *httptest.Server
	things map[string]object // databases by name, tables by db|table, partitions by db|table|values
	calls  map[string]int
}

// object is a JSON object.
type object = map[string]any

// fault is an error code in a Glue response.
type fault string

// Start returns a running catalog with an empty database "default", and points the AWS configuration of this process to it.
func Start(t testing.TB) *Server {
	t.Helper()
	s := &Server{t: t, address: "127.0.0.1:0", things: map[string]object{}, calls: map[string]int{}}
	s.Up(t)
	t.Cleanup(s.Down)
	for key, value := range map[string]string{
		"AWS_ENDPOINT_URL_GLUE": "http://" + s.address, "AWS_ACCESS_KEY_ID": "key", "AWS_SECRET_ACCESS_KEY": "secret", "AWS_EC2_METADATA_DISABLED": "true",
		"AWS_CONFIG_FILE": "/dev/null", "AWS_SHARED_CREDENTIALS_FILE": "/dev/null",
	} {
		t.Setenv(key, value)
	}
	var err error
	if s.service, err = glue.New(s.URI(), sys.Host("")); err != nil {
		t.Fatal(err)
	}
	s.AddDatabase("default", "/none")
	return s
}

// URI returns the address in the form that --metastore accepts.
func (s *Server) URI() string { return "glue://eu-central-1" }

// Address returns the host and port.
func (s *Server) Address() string { return s.address }

// Up starts the server at the same address as before.
func (s *Server) Up(t testing.TB) {
	t.Helper()
	l, err := net.Listen("tcp", s.address)
	if err != nil {
		t.Fatal(err)
	}
	s.address = l.Addr().String()
	s.http = httptest.NewUnstartedServer(http.HandlerFunc(s.serve))
	s.http.Listener.Close()
	s.http.Listener = l
	s.http.Start()
}

// Down stops the server and closes all its connections. Its data is retained.
func (s *Server) Down() {
	s.http.CloseClientConnections()
	s.http.Close()
}

// Calls returns how often an operation was called.
func (s *Server) Calls(operation string) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.calls[operation]
}

func (s *Server) check(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// AddDatabase adds a database.
func (s *Server) AddDatabase(name, location string) {
	s.t.Helper()
	s.check(s.service.CreateDatabase(s.t.Context(), &hmspb.Database{Name: name, LocationUri: &location}))
}

// AddTable adds a table, or replaces it and keeps its partitions.
func (s *Server) AddTable(t *hmspb.Table) {
	s.t.Helper()
	s.mu.Lock()
	delete(s.things, t.DbName+"|"+t.TableName)
	s.mu.Unlock()
	s.check(s.service.CreateTable(s.t.Context(), t))
}

// Register marks a table as registered with Lake Formation.
func (s *Server) Register(db, table string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.things[db+"|"+table]["IsRegisteredWithLakeFormation"] = true
}

// AddPartition adds a partition in its default folder.
func (s *Server) AddPartition(db, table string, values ...string) {
	s.t.Helper()
	t, err := s.service.Table(s.t.Context(), db, table)
	s.check(err)
	at := t.Sd.GetLocation()
	for i, v := range values {
		at += "/" + t.PartitionKeys[i].Name + "=" + v
	}
	sd := *t.Sd
	sd.Location = &at
	_, err = s.service.AddPartitions(s.t.Context(), t, []*hmspb.Partition{{Values: values, Sd: &sd}}, false)
	s.check(err)
}

func (s *Server) serve(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	operation, known := strings.CutPrefix(r.Header.Get("X-Amz-Target"), "AWSGlue.")
	s.calls[operation]++
	var in, out object
	code := ""
	switch err := json.NewDecoder(r.Body).Decode(&in); {
	case err != nil || !known:
		code = "SerializationException"
	case !strings.Contains(r.Header.Get("Authorization"), "/eu-central-1/glue/aws4_request"):
		code = "InvalidSignatureException"
	case s.Before != nil:
		code = s.Before(operation)
	}
	if code == "later" {
		code, out = "", putOff(in)
	} else if code == "" || code == "lost" {
		func() {
			defer func() {
				if f, ok := recover().(fault); ok {
					code = string(f)
				}
			}()
			out = s.answer(operation, in)
		}()
	}
	w.Header().Set("Content-Type", "application/x-amz-json-1.1")
	switch code {
	case "":
		json.NewEncoder(w).Encode(out)
	case "lost":
		panic(http.ErrAbortHandler)
	default:
		w.WriteHeader(http.StatusBadRequest)
		json.NewEncoder(w).Encode(object{"__type": code, "Message": operation + " was refused"})
	}
}

// putOff returns the response to a batch in which every partition is deferred.
func putOff(in object) object {
	errs := []object{}
	for _, p := range append(list(in, "PartitionInputList", 100), list(in, "PartitionsToDelete", 25)...) {
		errs = append(errs, object{"PartitionValues": p["Values"], "ErrorDetail": object{"ErrorCode": "ThrottlingException"}})
	}
	for _, e := range list(in, "Entries", 100) {
		errs = append(errs, object{"PartitionValueList": e["PartitionValueList"], "ErrorDetail": object{"ErrorCode": "ThrottlingException"}})
	}
	return object{"UnprocessedKeys": in["PartitionsToGet"], "Errors": errs}
}

func text(in object, key string) string {
	s, _ := in[key].(string)
	return s
}

func list(in object, key string, most int) []object {
	items, _ := in[key].([]any)
	if len(items) > most {
		panic(fault("ValidationException"))
	}
	out := make([]object, len(items))
	for i, item := range items {
		out[i] = item.(object)
	}
	return out
}

func (s *Server) get(key string) object {
	x := s.things[key]
	if x == nil {
		panic(fault("EntityNotFoundException"))
	}
	return x
}

func (s *Server) add(key string, x object) {
	if s.things[key] != nil {
		panic(fault("AlreadyExistsException"))
	}
	s.things[key] = x
}

func (s *Server) remove(prefix string) {
	s.get(prefix)
	for key := range s.things {
		if key == prefix || strings.HasPrefix(key, prefix+"|") {
			delete(s.things, key)
		}
	}
}

// below returns one page of the stored objects that are direct children of the key prefix. The page starts after the pagination token of the request.
func (s *Server) below(in object, prefix, field string) object {
	var keys []string
	segment, _ := in["Segment"].(object)
	for key := range s.things {
		if rest, ok := strings.CutPrefix(key, prefix); !ok || strings.Contains(rest, "|") || key <= text(in, "NextToken") {
			continue
		}
		if segment != nil && float64(crc32.ChecksumIEEE([]byte(key))%uint32(segment["TotalSegments"].(float64))) != segment["SegmentNumber"] {
			continue
		}
		keys = append(keys, key)
	}
	slices.Sort(keys)
	out := object{}
	if most, _ := in["MaxResults"].(float64); len(keys) > cmp.Or(int(most), page) {
		keys = keys[:cmp.Or(int(most), page)]
		out["NextToken"] = keys[len(keys)-1]
	}
	items := make([]object, len(keys))
	for i, key := range keys {
		items[i] = s.things[key]
	}
	out[field] = items
	return out
}

func valuesOf(x object) string { return strings.ReplaceAll(fmt.Sprintf("%q", x["Values"]), "|", "%7C") }

func (s *Server) answer(operation string, in object) object {
	db := cmp.Or(text(in, "DatabaseName"), text(in, "Name"))
	table := db + "|" + cmp.Or(text(in, "TableName"), text(in, "Name"))
	switch operation {
	case "GetDatabases":
		return s.below(in, "", "DatabaseList")
	case "CreateDatabase":
		x := in["DatabaseInput"].(object)
		s.add(text(x, "Name"), x)
	case "GetDatabase":
		return object{"Database": s.get(db)}
	case "UpdateDatabase":
		s.get(db)
		s.things[db] = in["DatabaseInput"].(object)
	case "DeleteDatabase":
		s.remove(db)
	case "GetTables":
		s.get(db)
		return s.below(in, db+"|", "TableList")
	case "GetTable":
		return object{"Table": s.get(table)}
	case "CreateTable":
		s.get(db)
		x := in["TableInput"].(object)
		x["VersionId"] = s.version()
		s.add(db+"|"+text(x, "Name"), x)
	case "UpdateTable":
		x := in["TableInput"].(object)
		table = db + "|" + text(x, "Name")
		if x["VersionId"] != nil || x["IsRegisteredWithLakeFormation"] != nil {
			panic(fault("InvalidInputException"))
		}
		if current := s.get(table)["VersionId"]; in["VersionId"] != nil && in["VersionId"] != current {
			panic(fault("ConcurrentModificationException"))
		}
		x["VersionId"] = s.version()
		s.things[table] = x
	case "CreatePartition":
		x := in["PartitionInput"].(object)
		s.add(table+"|"+valuesOf(x), x)
	case "BatchUpdatePartition":
		return s.each(list(in, "Entries", 100), func(entry object) {
			x := entry["PartitionInput"].(object)
			s.get(table + "|" + valuesOf(x))
			s.things[table+"|"+valuesOf(x)] = x
		})
	case "DeleteTable":
		s.remove(table)
	case "GetPartitions":
		s.get(table)
		return s.below(in, table+"|", "Partitions")
	case "BatchGetPartition":
		s.get(table)
		found := []object{}
		for _, p := range list(in, "PartitionsToGet", 1000) {
			if x := s.things[table+"|"+valuesOf(p)]; x != nil {
				found = append(found, x)
			}
		}
		return object{"Partitions": found}
	case "BatchCreatePartition":
		s.get(table)
		return s.each(list(in, "PartitionInputList", 100), func(p object) { s.add(table+"|"+valuesOf(p), p) })
	case "BatchDeletePartition":
		s.get(table)
		return s.each(list(in, "PartitionsToDelete", 25), func(p object) { s.remove(table + "|" + valuesOf(p)) })
	default:
		panic(fault("UnknownOperationException"))
	}
	return object{}
}

// version returns a VersionId that no table has had before this call.
func (s *Server) version() string {
	return strconv.Itoa(s.calls["CreateTable"] + s.calls["UpdateTable"])
}

// Edit calls do with the stored JSON of db, db|table or db|table|["value"], which it may change.
func (s *Server) Edit(key string, do func(definition map[string]any)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	do(s.things[key])
}

// each calls do for each partition, and returns a batch response that lists the partitions for which do failed.
func (s *Server) each(parts []object, do func(object)) object {
	errs := []object{}
	for _, p := range parts {
		func() {
			defer func() {
				if f, ok := recover().(fault); ok {
					errs = append(errs, object{"PartitionValues": p["Values"], "ErrorDetail": object{"ErrorCode": string(f), "ErrorMessage": strconv.Quote(string(f))}})
				}
			}()
			do(p)
		}()
	}
	return object{"Errors": errs}
}

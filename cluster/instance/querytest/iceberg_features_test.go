package querytest

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/RoaringBitmap/roaring/v2/roaring64"

	"github.com/winnowdb/winnow/catalog/iceberg/icebergtest"
	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
)

// numbered writes a file whose columns are computed from i, which counts the rows from 0.
func (l *lake) numbered(name, columns string, rows int) icebergtest.File {
	f := l.file("t/data/"+name, fmt.Sprintf("%s from unnest(sequence(0L, %d)) r(i) order by i", columns, rows-1))
	f.Rows = rows
	return f
}

func byName(f icebergtest.File) icebergtest.File {
	f.Content, f.Key = 2, []int32{2}
	return f
}

func TestMoreDeletedKeysThanMemory(t *testing.T) {
	l := newLake(t)
	const rows, deleted = 240_000, 210_000
	l.List = nil
	l.Commit(l.numbered("rows", "i % 10 id, md5(string(i)) name", rows))
	l.Commit(byName(l.numbered("many", "md5(string(i)) name", deleted)))
	l.Commit(l.numbered("again", "0L id, md5(string(i)) name", 5))
	l.Commit(byName(l.numbered("few", "md5(string(i)) name", 2)))
	l.returns("select count(*), count(distinct name) from 's3://b/t'", "30003 | 30003")
}

func TestEqualityDeletesAreReadOnce(t *testing.T) {
	l := newLake(t)
	const files = 300 // more than a bundle
	first := byName(l.file("t/data/keys", "'n1' name"))
	deletes := slices.Repeat([]icebergtest.File{first}, files)
	for i := range deletes {
		deletes[i].Path += fmt.Sprint(i)
		l.Put(deletes[i].Path, l.bucket.Object("t/data/keys"))
	}
	l.publish(l.Commit(deletes...))
	var requests atomic.Int64
	l.bucket.Before(func(_ http.ResponseWriter, r *http.Request) bool {
		if strings.Contains(r.URL.Path, "/data/") {
			requests.Add(1)
		}
		return false
	})
	l.returns("set winnow.cache=false", "")
	l.says("explain select id from hive.default.t", "delete files 300")
	if l.returns("select id from hive.default.t", "11 2"); requests.Load() != files+3 {
		t.Errorf("%d requests", requests.Load())
	}
}

func TestDamagedEqualityDeletes(t *testing.T) {
	l := newLake(t)
	keys := byName(l.file("t/data/keys", "1L id"))
	l.Commit(keys)
	l.says("select count(*) from 's3://b/t'", "lacks the column with the field ID 2")
	l.List, keys.Path = l.List[:2], "s3://b/t/data/gone"
	l.publish(l.Commit(keys))
	l.says("select count(*) from 's3://b/t'", "gone is missing")
	if found, err := l.conn.Browser().Doctor(t.Context(), "hive.default.t"); !strings.Contains(fmt.Sprint(found), keys.Path) {
		t.Errorf("doctor: %v, %v", found, err)
	}
}

func TestDeletionVectors(t *testing.T) {
	l := newLake(t)
	data := l.numbered("rows", "0L id, string(i) name", 140_000)
	l.List = nil
	l.Commit(data)
	positions := roaring64.BitmapOf(139_999, 1<<32+135_000) // with all three kinds of containers
	positions.AddRange(0, 1<<16)
	for i := range uint64(10_000) {
		positions.Add(1<<16 + 2*i)
	}
	positions.RunOptimize()
	bitmap, err := positions.ToBytes()
	l.Check(err)
	blob := func(bitmap []byte) []byte {
		body := append([]byte("\xd1\xd3\x39\x64"), bitmap...)
		be := binary.BigEndian
		return be.AppendUint32(append(be.AppendUint32(nil, uint32(len(body))), body...), crc32.ChecksumIEEE(body))
	}
	flipped := blob(bitmap)
	flipped[100]++
	for want, content := range map[string][]byte{
		"64463 | 65537 | 139998": blob(bitmap),
		"checksum is wrong":      flipped,
		"its length is not":      blob(bitmap)[:100],
		"at byte 0 is damaged":   blob(bitmap[:100]),
		"it has 0 positions":     blob(make([]byte, 8)),
	} {
		vector := icebergtest.File{
			Path: fmt.Sprint("s3://b/t/data/vector", l.Last), Format: "PUFFIN", Content: 1, VectorOf: data.Path,
			Size: len(content), Rows: int(positions.GetCardinality()),
		}
		l.Put(vector.Path, content)
		l.List = l.List[:1]
		l.Commit(vector)
		l.says("select count(*), min(int(name)), max(int(name)) from 's3://b/t'", want)
	}
}

func TestColumnsOfVersion3(t *testing.T) {
	l := newLake(t)
	const uuid = "f79c3e09-677c-4bbd-a479-3f349cb785e7"
	l.List, l.Change = nil, icebergtest.Record{"format-version": 3, "schemas": []icebergtest.Record{{"fields": []icebergtest.Record{
		{"id": 1, "name": "id", "type": "long", "initial-default": 7},
		{"id": 2, "name": "was_date", "type": "timestamp"},
		{"id": 3, "name": "nothing", "type": "unknown"},
		{"id": 4, "name": "u", "type": "uuid", "initial-default": uuid},
		{"id": 5, "name": "big", "type": "long", "initial-default": int64(1<<53 + 1)},
		{"id": 6, "name": "later", "type": "int", "write-default": 1},
		{"id": 7, "name": "ns", "type": "timestamp_ns", "initial-default": "1969-12-31T23:59:59.000000001"},
	}}}}
	l.Commit(l.file("t/data/old", "1L id, date '2024-02-29' name"))
	l.returns("select * from 's3://b/t' where nothing is null and big > 0 and was_date > '2024-02-28'",
		"1 | 2024-02-29 00:00:00 | NULL | "+uuid+" | 9007199254740993 | NULL | 1969-12-31 23:59:59.000000001")
}

func TestWrongTotalIsAWarning(t *testing.T) {
	l := newLake(t)
	l.Change = icebergtest.Record{"snapshots": []icebergtest.Record{{
		"snapshot-id": 3, "manifest-list": "s3://b/t/metadata/list3.avro", "summary": icebergtest.Record{"total-data-files": "9"},
	}}}
	l.Commit(l.row("t/data", 3))
	for range 2 { // also with the caches
		warned := fmt.Sprint(l.returns("select sum(id) from 's3://b/t'", "17").Stats.WarningList())
		if !strings.Contains(warned, "4 of 9") {
			t.Errorf("warnings: %s", warned)
		}
	}
}

func TestEqualityDeletesWithoutRows(t *testing.T) {
	l := newLake(t)
	keys := byName(l.file("t/data/keys", "'n1' name"))
	keys.Rows = 0
	l.Commit(keys)
	l.says("select count(*) from 's3://b/t'", "does not have the 0 rows")
}

func TestAutoOffloadsWhatManifestsRefuse(t *testing.T) {
	l := newLake(t)
	l.publish(l.Commit(icebergtest.File{Path: "s3://b/t/data/a.avro", Format: "AVRO"}))
	trino := httptest.NewServer(http.NotFoundHandler())
	defer trino.Close()
	cfg := enginetest.Config(t.TempDir())
	cfg.Metastore, cfg.Trino.URL = l.glue.URI(), "http://ann@"+trino.Listener.Addr().String()+"/hive"
	l.conn = enginetest.ConnectTo(t, enginetest.Open(t, cfg, instance.Cluster{}))
	l.returns("set winnow.engine=auto", "")
	l.says("select id from hive.default.t", "in Avro, which winnow does not read, but ")
	l.returns("select id from hive.default.t where id > 9", "11")
}

package synonym

import (
	"fmt"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
)

// vendor has the names that the documentation of a log gives its fields. For AWS these are the columns of the tables
// in the manuals of Athena and S3, including earlier editions, for which many queries were written.
type vendor struct {
	knownBy     []string // columns that identify the log
	timePattern string
	joinsWords  bool    // each column also has its name without underscores
	entries     []entry // the first applies whose columns the table has
	// Files of JSON may have none of these keys, which are NULL in the vendor's table.
	optional map[string]string // with their types, as for member
	nested   string            // separated by spaces
}

type entry struct {
	names string // separated by spaces
	Meaning
}

const (
	isoSeconds = "%Y-%m-%dT%H:%M:%SZ"
	isoMicros  = "%Y-%m-%dT%H:%M:%S.%fZ"

	wafResponse = "struct<responsecode:string,solvetimestamp:string,failurereason:string>"
)

var vendors = []vendor{
	{ // Application Load Balancer
		knownBy: []string{"elb", "target_group_arn", "method", "url"}, timePattern: isoMicros,
		entries: []entry{
			{"request_verb", column("method")},
			{"request_url", column("url")},
			{"request_proto", column("protocol")},
			{"lambda_error_reason", column("error_reason")},
			{"target_port_list", further(0)},
			{"target_status_code_list", further(1)},
			{"classification", further(2)},
			{"classification_reason", further(3)},
			{"conn_trace_id", further(4)},
		},
	},
	{ // Classic Load Balancer
		knownBy: []string{"elb", "backend_ip", "method", "url"}, timePattern: isoMicros,
		entries: []entry{
			{"timestamp request_timestamp", column("time")},
			{"elb_name", column("elb")},
			{"request_ip", column("client_ip")},
			{"request_port", column("client_port")},
			{"client_response_time", column("response_processing_time")},
			{"elb_response_code", column("elb_status_code")},
			{"backend_response_code", column("backend_status_code")},
			{"request_verb", column("method")},
		},
	},
	{ // Network Load Balancer
		knownBy: []string{"elb", "listener", "tls_handshake_time"}, timePattern: "%Y-%m-%dT%H:%M:%S",
		entries: []entry{
			{"listener_id", column("listener")},
			{"tcp_connection_time_ms", column("connection_time")},
			{"tls_handshake_time_ms", column("tls_handshake_time")},
			{"cert_arn", column("chosen_cert_arn")},
			{"certificate_serial", column("chosen_cert_serial")},
			{"tls_cipher_suite", column("tls_cipher")},
		},
	},
	{ // S3's server access log
		knownBy: []string{"bucket_owner", "turn_around_time", "method", "path"}, timePattern: "%d/%b/%Y:%H:%M:%S +0000",
		joinsWords: true,
		entries: []entry{
			{"bucket_name", column("bucket")},
			{"requestdatetime", column("time")},
			{"request_uri", requestLine(`"`)},
			{"httpstatus", column("status")},
			{"referrer", column("referer")},
			{"hostid", column("host_id")},
			{"sigv", column("signature_version")},
			{"ciphersuite", column("cipher_suite")},
			{"authtype", column("authentication_type")},
			{"endpoint", column("host_header")},
			{"tlsversion", column("tls_version")},
			{"accesspointarn", column("access_point_arn")},
			{"aclrequired", column("acl_required")},
			{"hostid host_id", further(0)},
			{"sigv signature_version", further(1)},
			{"ciphersuite cipher_suite", further(2)},
			{"authtype authentication_type", further(3)},
			{"endpoint host_header", further(4)},
			{"tlsversion tls_version", further(5)},
			{"accesspointarn access_point_arn", further(6)},
			{"aclrequired acl_required", further(7)},
		},
	},
	{ // CloudFront
		knownBy: []string{"x_edge_location", "c_ip"}, joinsWords: true,
		entries: []entry{
			{"location", column("x_edge_location")},
			{"bytes", column("sc_bytes")},
			{"request_ip requestip", column("c_ip")},
			{"method", column("cs_method")},
			{"host", column("cs_host")},
			{"uri", column("cs_uri_stem")},
			{"status", column("sc_status")},
			{"referrer cs_referrer", column("cs_referer")},
			{"user_agent useragent", column("cs_user_agent")},
			{"query_string querystring", column("cs_uri_query")},
			{"cookie", column("cs_cookie")},
			{"result_type resulttype", column("x_edge_result_type")},
			{"request_id requestid", column("x_edge_request_id")},
			{"host_header hostheader", column("x_host_header")},
			{"request_protocol requestprotocol", column("cs_protocol")},
			{"request_bytes requestbytes", column("cs_bytes")},
			{"xforwarded_for", column("x_forwarded_for")},
			{"response_result_type responseresulttype", column("x_edge_response_result_type")},
			{"http_version httpversion", column("cs_protocol_version")},
			{"filestatus", column("fle_status")},
			{"encryptedfields", column("fle_encrypted_fields")},
		},
	},
	{ // VPC flow logs
		knownBy: []string{"srcaddr", "dstaddr"}, joinsWords: true,
		entries: []entry{
			{"account", column("account_id")},
			{"sourceaddress", column("srcaddr")},
			{"destinationaddress", column("dstaddr")},
			{"sourceport", column("srcport")},
			{"destinationport", column("dstport")},
			{"numpackets", column("packets")},
			{"numbytes", column("bytes")},
			{"starttime", column("start")},
			{"endtime", column("end")},
			{"traffictype", column("type")},
			{"packetsourceaddress", column("pkt_srcaddr")},
			{"packetdestinationaddress", column("pkt_dstaddr")},
		},
	},
	{ // Global Accelerator's flow logs
		knownBy: []string{"accelerator_id", "gip"}, joinsWords: true,
		entries: []entry{
			{"account", column("aws_account_id")},
			{"numpackets", column("packets")},
			{"numbytes", column("bytes")},
			{"agasourceip", column("globalaccelerator_source_ip")},
			{"agasourceport", column("globalaccelerator_source_port")},
			{"agaregion", column("globalaccelerator_region")},
		},
	},
	{ // CloudTrail
		knownBy: []string{"eventtime", "eventsource", "awsregion"}, timePattern: isoSeconds,
		optional: map[string]string{
			"errorCode": "", "errorMessage": "", "apiVersion": "", "sharedEventID": "", "vpcEndpointId": "",
			"additionalEventData": "", "serviceEventDetails": "",
			"resources":  "array<struct<arn:string,accountid:string,type:string>>",
			"tlsDetails": "struct<tlsversion:string,ciphersuite:string,clientprovidedhostheader:string>",
		},
		nested: "type principalid arn accountid invokedby accesskeyid username sessioncontext attributes " +
			"mfaauthenticated creationdate sessionissuer ec2roledelivery webidfederationdata",
	},
	{ // Route 53 Resolver
		knownBy: []string{"query_timestamp", "query_name", "rcode"}, timePattern: isoSeconds,
		optional: map[string]string{
			"firewall_rule_action": "", "firewall_rule_group_id": "", "firewall_domain_list_id": "",
		},
		nested: "instance resolver_endpoint",
	},
	{ // WAF
		knownBy: []string{"webaclid", "terminatingruleid", "httprequest"},
		optional: map[string]string{
			"labels": "array<struct<name:string>>", "ja3Fingerprint": "", "ja4Fingerprint": "", "oversizeFields": "",
			"captchaResponse": wafResponse, "challengeResponse": wafResponse,
		},
		nested: "sensitivitylevel rulematchdetails overriddenaction captcharesponse solvetimestamp failurereason",
	},
	{ // the variables of nginx, and Athena's table for Apache
		knownBy: []string{"client_ip", "ident", "user", "time", "method", "path"},
		entries: []entry{
			{"remote_addr", column("client_ip")},
			{"client_id", column("ident")},
			{"remote_user user_id", column("user")},
			{"time_local request_received_time", column("time")},
			{"request client_request", requestLine("")},
			{"request_method", column("method")},
			{"request_uri", column("path")},
			{"args query_string", part("path", `\?(.*)`)},
			{"server_protocol", column("protocol")},
			{"server_status", column("status")},
			{"body_bytes_sent returned_obj_size", column("bytes")},
			{"http_referer", column("referer")},
			{"http_user_agent", column("user_agent")},
		},
	},
}

func column(name string) Meaning { return Meaning{Columns: []string{name}} }

// part is the first group of a regular expression in a column.
func part(name, pattern string) Meaning {
	return Meaning{Columns: []string{name}, Value: func(b *expr.Builder, columns []expr.Expr) expr.Expr {
		return b.Call("nullif", b.Call("regexp_extract", columns[0], expr.String(pattern), expr.Int(1)), expr.String(""))
	}}
}

// further is field i, from 0, of those that a log format leaves in its column rest. It may be in quotes.
func further(i int) Meaning {
	return part("rest", fmt.Sprintf(`^(?:"[^"]*" |[^" ]+ ){%d}"?((?<=")[^"]*|[^" ]+)`, i))
}

// requestLine is the first line of an HTTP request, of which log formats make three columns.
func requestLine(quote string) Meaning {
	columns := []string{"method", "path", "protocol"}
	return Meaning{Columns: columns, Value: func(b *expr.Builder, parts []expr.Expr) expr.Expr {
		method := b.Call("nullif", parts[0], expr.String(""))
		line := b.Call("concat_ws", expr.String(" "), method, parts[1], parts[2])
		return b.Call("concat", expr.String(quote), b.Call("nullif", line, expr.String("")), expr.String(quote))
	}}
}

// member reads a key of JSON records as the given type, or as a string if that is "".
func member(key, typ string) func(*expr.Builder, []expr.Expr) expr.Expr {
	return func(b *expr.Builder, record []expr.Expr) expr.Expr {
		text := b.Call("get_json_object", record[0], expr.String("$."+key))
		if typ == "" {
			return text
		}
		return b.Call(funcs.JSONAs, text, expr.String(typ))
	}
}

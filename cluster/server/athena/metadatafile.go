package athena

import "google.golang.org/protobuf/encoding/protowire"

// Athena's JDBC driver reads a result from S3, and takes its columns from a file beside it. That is a message of
// Protocol Buffers. AWS publishes no schema, so the numbers of its fields are those seen in Athena's files.

// metadataFile returns the content of that file.
func (j *job) metadataFile(out *outcome) []byte {
	m := message{}.text(1, j.ID)
	if j.Kind.File == manifestFile {
		update := j.Kind.Subtype
		if j.create != nil {
			update = "CREATE TABLE"
		}
		m = m.text(2, update).number(3, uint64(out.Updated))
	}
	for _, c := range out.Columns {
		const nullableUnknown = 3
		column := message{}.text(1, c.CatalogName).text(4, c.Name).text(5, c.Label).text(6, c.Type).
			number(7, uint64(c.Precision)).number(8, uint64(c.Scale)).
			number(9, nullableUnknown).number(10, protowire.EncodeBool(c.CaseSensitive))
		m = m.text(4, string(column))
	}
	return m
}

// message is an encoded message. Its methods append a field.
type message []byte

func (m message) text(field protowire.Number, value string) message {
	return protowire.AppendString(protowire.AppendTag(m, field, protowire.BytesType), value)
}

func (m message) number(field protowire.Number, value uint64) message {
	return protowire.AppendVarint(protowire.AppendTag(m, field, protowire.VarintType), value)
}

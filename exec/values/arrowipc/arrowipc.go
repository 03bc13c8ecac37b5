// Package arrowipc reads Arrow IPC that another process has sent. Arrow's own reader trusts every length and
// offset it finds: a few wrong bytes make it take gigabytes, or leave an array that panics when it is read.
//
// Read ReadRecord first.
package arrowipc

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/ipc"
	"github.com/apache/arrow/go/v15/arrow/memory"
)

// ReadRecord decodes an Arrow IPC stream that consists of a schema and one record batch. It validates the data, so reading the record's values cannot
// panic, whatever b contains. The caller must release the record.
func ReadRecord(b []byte) (rec arrow.Record, err error) {
	list, err := checkStream(b)
	if err != nil {
		return nil, err
	}
	defer func() {
		if r := recover(); r != nil { // damage that the length checks miss, such as types that do not fit the buffers
			rec, err = nil, fmt.Errorf("cannot read the Arrow stream: %v", r)
		}
	}()
	r, err := ipc.NewReaderFromMessageReader(&list, ipc.WithAllocator(memory.DefaultAllocator))
	if err != nil {
		return nil, err
	}
	defer r.Release()
	if !r.Next() {
		if err := r.Err(); err != nil && !errors.Is(err, io.EOF) {
			return nil, err
		}
		return nil, fmt.Errorf("the Arrow stream contains no record batch")
	}
	rec = r.Record()
	if err := CheckRecord(rec); err != nil {
		return nil, err
	}
	rec.Retain()
	return rec, nil
}

// continuation is the marker at the start of each message in an Arrow IPC stream. The length of the message header follows it.
const continuation = 0xffffffff

// messageList is an ipc.MessageReader. Unlike Arrow's own, it does not copy a message before its buffers are copied.
type messageList [][2][]byte // header and body

func (*messageList) Retain()  {}
func (*messageList) Release() {}

func (m *messageList) Message() (*ipc.Message, error) {
	if len(*m) == 0 {
		return nil, io.EOF
	}
	next := (*m)[0]
	*m = (*m)[1:]
	header := bytes.Clone(next[0]) // the schema may refer to it
	return ipc.NewMessage(memory.NewBufferBytes(header), memory.NewBufferBytes(next[1])), nil
}

// checkStream checks and returns each message of an IPC stream up to its end mark.
func checkStream(b []byte) (list messageList, _ error) {
	var k Checker
	for len(b) > 0 {
		if len(b) < 8 || binary.LittleEndian.Uint32(b) != continuation {
			return nil, fmt.Errorf("invalid Arrow stream: a message does not begin with the expected marker")
		}
		size := int64(binary.LittleEndian.Uint32(b[4:]))
		b = b[8:]
		if size == 0 {
			return list, nil
		}
		if size > int64(len(b)) {
			return nil, fmt.Errorf("truncated Arrow stream: a header declares %d bytes, but only %d follow", size, len(b))
		}
		header := b[:size]
		b = b[size:]
		body, err := bodyLength(header)
		if err != nil {
			return nil, err
		}
		if body < 0 || body > int64(len(b)) {
			return nil, fmt.Errorf("truncated Arrow stream: a message declares %d bytes, but only %d follow", body, len(b))
		}
		if err := k.Message(header, b[:body]); err != nil {
			return nil, err
		}
		list = append(list, [2][]byte{header, b[:body]})
		b = b[body:]
	}
	return list, nil
}

package dispatch

import (
	"sync"

	"github.com/klauspost/compress/s2"
	"google.golang.org/protobuf/proto"

	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// The shelf keeps 1/shelfPart of the window in memory, because each garbage collection of a long scan goes through it.
const shelfPart = 4

// shelf keeps the splits of finished tasks that may run again: the first in memory, and the rest in a spill file.
type shelf struct {
	machine *sys.Machine

	mu   sync.Mutex
	room int // for files in memory
	file sys.File
	end  int64
}

// shelved says where the splits of a task are. Without a file, they have been dropped.
type shelved struct {
	file          sys.File
	offset, bytes int64
}

// put frees what a task holds for its files. The task must have no attempt, and must not be able to get one meanwhile.
func (s *shelf) put(it *taskState, mayRunAgain bool) (err error) {
	if len(it.splits) == 0 || mayRunAgain && s.takeRoom(countFiles(it.splits)) {
		return nil
	}
	at := &shelved{}
	if mayRunAgain {
		if at, err = s.write(it.splits); err != nil {
			return op.SpillError(err)
		}
	}
	it.shelved = at
	it.splits, it.cached, it.endExpecting = nil, nil, nil
	return nil
}

func (s *shelf) takeRoom(files int) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.room -= files
	return s.room >= 0
}

func (s *shelf) write(splits []*winnowpb.Split) (*shelved, error) {
	encoded, err := proto.Marshal(&winnowpb.Assignment{Splits: splits})
	if err != nil {
		return nil, err
	}
	//lint:ignore SA1019 its successor would be a second library beside the S2 of stored indexes
	packed := s2.Encode(nil, encoded)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.file == nil {
		file, err := s.machine.Spill()
		if err != nil {
			return nil, err
		}
		s.file = file
	}
	n, err := s.file.Write(packed)
	at := &shelved{file: s.file, offset: s.end, bytes: int64(n)}
	s.end += at.bytes
	return at, err
}

// close removes the spill file. All tasks must have ended.
func (s *shelf) close() error {
	if s.file == nil {
		return nil
	}
	return s.file.Close()
}

// splitsToRun returns the splits for a new attempt.
func (it *taskState) splitsToRun() ([]*winnowpb.Split, error) {
	switch {
	case it.shelved == nil:
		return it.splits, nil
	case it.shelved.file == nil:
		return nil, diag.Errorf(diag.Internal, "task %d of stage %d is final, and cannot run again", it.index, it.stage.Id)
	}
	splits, err := it.shelved.read()
	if err != nil {
		return nil, op.SpillError(err)
	}
	return splits, nil
}

func (at *shelved) read() ([]*winnowpb.Split, error) {
	packed := make([]byte, at.bytes)
	if _, err := at.file.ReadAt(packed, at.offset); err != nil {
		return nil, err
	}
	encoded, err := s2.Decode(nil, packed)
	if err != nil {
		return nil, err
	}
	var a winnowpb.Assignment
	err = proto.Unmarshal(encoded, &a)
	return a.Splits, err
}

package instance

import (
	"fmt"
	"math"
	"os"
	"sync"

	"github.com/KimMachineGun/automemlimit/memlimit"

	"github.com/winnowdb/winnow/exec/slots"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/diag"
)

const (
	// Without --memory, a query gets usualQueryBytes, or coreBytes for each core if that is more. Each running task
	// has its own hash tables and buffers.
	usualQueryBytes, coreBytes = 4 << 30, 1 << 30
	// batchBytes is the memory of batches in transit, which operators do not count. It is a large share of a small container.
	batchBytes = 256 << 20
	// leastProcessBytes is the smallest budget in which ordinary queries work.
	leastProcessBytes = 128e6
)

// machineMemory returns the number of bytes of memory that this process can get, or 0 if unknown. This is the container's limit or the machine's
// memory, whichever is less. The value is computed once.
var machineMemory = sync.OnceValue(func() int64 {
	least := uint64(math.MaxInt64)
	for _, of := range []memlimit.Provider{memlimit.FromCgroup, memlimit.FromSystem} {
		if n, err := of(); err == nil && n > 0 {
			least = min(least, n)
		}
	}
	if least == math.MaxInt64 {
		return 0
	}
	return int64(least)
})

// ProcessBytes returns the memory budget of the process in bytes; 0 if it is unknown.
func (c Config) ProcessBytes() (int64, error) {
	if c.MaxMemory == "" {
		return budget.Lower(machineMemory(), runtimeMemory()), nil
	}
	bytes, err := ParseSize(c.MaxMemory)
	if err != nil {
		return 0, diag.Errorf(diag.Config, "--max-memory: %w", err)
	}
	if bytes < leastProcessBytes {
		return 0, diag.Errorf(diag.Config, "--max-memory must be at least %.0fMB, not %s", leastProcessBytes/1e6, c.MaxMemory)
	}
	return budget.Lower(machineMemory(), bytes), nil
}

// runtimeMemory returns the budget that GOMEMLIMIT asks for, or 0.
func runtimeMemory() int64 {
	bytes, err := ParseSize(os.Getenv("GOMEMLIMIT"))
	if err != nil || bytes == 0 { // it is unset or "off", as the runtime refuses to start with other texts
		return 0
	}
	return max(bytes, leastProcessBytes)
}

// QueryBytes returns --memory in bytes; 0 is no limit.
func (c Config) QueryBytes() (int64, error) {
	if c.Memory == "" {
		available, err := c.ProcessBytes()
		return defaultQueryBytes(available, slots.Cores()), err
	}
	bytes, err := ParseSize(c.Memory)
	if err != nil {
		return 0, diag.Errorf(diag.Config, "--memory: %w", err)
	}
	return bytes, nil
}

// defaultQueryBytes returns the memory limit of a query if --memory is not set. available is 0 if it is unknown.
func defaultQueryBytes(available int64, cores int) int64 {
	if available == 0 {
		return usualQueryBytes
	}
	wanted := max(usualQueryBytes, int64(cores)*coreBytes)
	return min(wanted, max(available-batchBytes, available/4)/2)
}

// TooMuch returns a warning if --memory is more than the available memory, else "".
func (c Config) TooMuch() string {
	bytes, err := c.QueryBytes()
	if n := machineMemory(); err == nil && n > 0 && bytes > n {
		return fmt.Sprintf("--memory is %d MiB, but this machine or container has only %d MiB", bytes>>20, n>>20)
	}
	return ""
}

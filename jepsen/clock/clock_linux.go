package clock

import (
	"bytes"
	"debug/elf"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// clockCode is clock_gettime(id, ts) for amd64. The offset in whole seconds stands at offsetAt.
var clockCode = []byte{
	0xb8, 0xe4, 0x00, 0x00, 0x00, // mov eax, 228: the system call of the same name
	0x0f, 0x05, // syscall
	0x85, 0xff, // test edi, edi: CLOCK_REALTIME
	0x74, 0x05, // jz to the addition
	0x83, 0xff, 0x05, // cmp edi, 5: CLOCK_REALTIME_COARSE
	0x75, 0x0d, // jne to the return
	0x48, 0xb9, 0, 0, 0, 0, 0, 0, 0, 0, // movabs rcx, offset
	0x48, 0x01, 0x0e, // add [rsi], rcx
	0xc3, // ret
}

const offsetAt = 18

// Shift shifts the process's wall clock by whole seconds. An offset of 0 restores it.
func Shift(pid int, offset time.Duration) error {
	if runtime.GOARCH != "amd64" {
		return errors.New("shift a clock: this needs an amd64 processor")
	}
	page, err := codePage(pid)
	if err != nil {
		return err
	}
	memory, err := os.OpenFile(fmt.Sprintf("/proc/%d/mem", pid), os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer memory.Close() //nolint:errcheck // a view of memory
	image := make([]byte, page.end-page.start)
	if _, err = memory.ReadAt(image, page.start); err != nil {
		return fmt.Errorf("read the code page of process %d: %w", pid, err)
	}
	file, err := elf.NewFile(bytes.NewReader(image))
	if err != nil {
		return fmt.Errorf("parse the code page of process %d: %w", pid, err)
	}
	symbols, err := file.DynamicSymbols()
	if err != nil {
		return fmt.Errorf("parse the code page of process %d: %w", pid, err)
	}
	code := bytes.Clone(clockCode)
	binary.LittleEndian.PutUint64(code[offsetAt:], uint64(int64(offset/time.Second)))
	resume, err := stopOutside(pid, page)
	if err != nil {
		return err
	}
	defer resume()
	for _, s := range symbols {
		if s.Name == "__vdso_clock_gettime" {
			_, err = memory.WriteAt(code, page.start+int64(s.Value))
			return err
		}
	}
	return errors.New("shift a clock: the kernel's code page has no clock_gettime")
}

type span struct{ start, end int64 }

func codePage(pid int) (span, error) {
	maps, err := os.ReadFile(fmt.Sprintf("/proc/%d/maps", pid))
	if err != nil {
		return span{}, err
	}
	var s span
	for line := range strings.Lines(string(maps)) {
		if strings.HasSuffix(line, "[vdso]\n") {
			_, err = fmt.Sscanf(line, "%x-%x", &s.start, &s.end)
			return s, err
		}
	}
	return span{}, fmt.Errorf("process %d has no vDSO", pid)
}

// stopOutside stops a process while none of its threads is within the page.
func stopOutside(pid int, page span) (resume func(), err error) {
	resume = func() { _ = syscall.Kill(pid, syscall.SIGCONT) }
	for wait := time.Millisecond; wait < 5*time.Second; wait += wait / 2 { // a thread stops only once it gets a processor
		time.Sleep(time.Millisecond)
		if err = syscall.Kill(pid, syscall.SIGSTOP); err != nil {
			return nil, err
		}
		time.Sleep(wait)
		if allOutside(pid, page) {
			return resume, nil
		}
		resume()
	}
	return nil, fmt.Errorf("process %d was never stopped outside its code page", pid)
}

func allOutside(pid int, page span) bool {
	tasks, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/syscall", pid))
	for _, task := range tasks {
		text, err := os.ReadFile(task)
		fields := strings.Fields(string(text))
		if err != nil || len(fields) < 2 { // "running"
			return false
		}
		at, err := strconv.ParseInt(strings.TrimPrefix(fields[len(fields)-1], "0x"), 16, 64)
		if err != nil || (at >= page.start && at < page.end) {
			return false
		}
	}
	return len(tasks) > 0
}

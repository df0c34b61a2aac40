// Trial_worker does the same as trial_worker.py, but has no forks: trial_worker SEED RESERVE
package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"math/rand"
	"os"
	"strconv"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"

	"ticketd"
)

const (
	ttl      = 2 * time.Second
	work     = 30 * time.Millisecond
	maxPause = 400 * time.Millisecond
)

var (
	callers   = []string{"ordered", "ordered", "ordered", "cached", "cached"}
	counts    = []int{1, 1, 1, 1, 1, 2, 7, 30}
	sequences map[string]*ticketd.Sequence
	keepsLock atomic.Bool
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// now reads the clock of Python's time.monotonic_ns(), which the package time does not reveal.
func now() int64 {
	const clockMonotonic = 1
	var clock syscall.Timespec
	syscall.Syscall(syscall.SYS_CLOCK_GETTIME, clockMonotonic, uintptr(unsafe.Pointer(&clock)), 0)
	return clock.Nano()
}

func record(kind string, began, ended, first, last int64) {
	fmt.Println(kind, os.Getpid(), began, ended, first, last)
}

func recordFailure(ctx context.Context, began int64, err error) {
	if !ticketd.CanRetry(err) && !errors.Is(err, ctx.Err()) {
		panic(err)
	}
	record("failed", began, now(), 0, 0)
}

func take(ctx context.Context, kind string, count int) {
	var ids ticketd.Range
	var err error
	began := now()
	if count == 1 {
		ids.First, err = sequences[kind].Next(ctx)
		ids.Last = ids.First
	} else {
		ids, err = sequences[kind].Take(ctx, count)
	}
	if err != nil {
		recordFailure(ctx, began, err)
		return
	}
	record(kind, began, now(), ids.First, ids.Last)
}

func keepTaking(kind string) {
	for {
		time.Sleep(time.Duration(rand.Int63n(int64(maxPause))))
		patience := time.Hour
		if rand.Float64() < 0.1 {
			patience = 5 * time.Millisecond
		}
		ctx, cancel := context.WithTimeout(context.Background(), patience)
		take(ctx, kind, counts[rand.Intn(len(counts))])
		cancel()
	}
}

func stillHolds(lock *ticketd.Lock, began int64) bool {
	asked := now() // before the question, so that a freeze cannot make the record false
	if !lock.Held() {
		record("lost", began, asked, lock.Number, lock.Number)
		return false
	}
	record("holds", began, asked, lock.Number, lock.Number)
	return true
}

func contend(ctx context.Context, cluster *ticketd.Cluster) {
	for {
		began := now()
		lock, err := cluster.Lock(ctx, "leader", ttl)
		if err != nil {
			recordFailure(ctx, began, err)
			continue
		}
		for stillHolds(lock, began) && (keepsLock.Load() || rand.Float64() < 0.6) {
			time.Sleep(work)
		}
		lock.Release()
	}
}

func main() {
	rand.Seed(int64(must(strconv.Atoi(os.Args[1]))))
	cluster := must(ticketd.New(ticketd.Config{Timeout: time.Second, RetryFor: 2 * time.Second}))
	patient := must(ticketd.New(ticketd.Config{RetryFor: time.Hour}))
	sequences = map[string]*ticketd.Sequence{
		"ordered": cluster.Sequence("ids", 0),
		"cached":  cluster.Sequence("ids", 0, ticketd.WithCache(20)),
		"reserve": patient.Sequence("ids", 0, ticketd.WithCache(must(strconv.Atoi(os.Args[2])))),
	}
	ctx := context.Background()
	go contend(ctx, cluster)
	for _, kind := range callers {
		go keepTaking(kind)
	}
	commands := map[string]func(){
		"keep":    func() { keepsLock.Store(true) },
		"share":   func() { keepsLock.Store(false) },
		"reserve": func() { take(ctx, "reserve", 1) },
	}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		began := now()
		commands[lines.Text()]()
		record("done", began, now(), 0, 0)
	}
}

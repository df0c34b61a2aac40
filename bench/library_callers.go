// The callers of bench/libraries in Go. library_programs.py describes input and output.
package main

import (
	"bufio"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"io"
	"log"
	"net/http"
	"os"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"ticketd"
)

const (
	maxCallers      = 64
	cacheSize       = 10_000
	timeout         = 3 * time.Second
	lockTTL         = 30 * time.Second
	callsBeforeKill = 50
)

type call func(context.Context) (int64, error)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func answer(value any) {
	must(os.Stdout.Write(append(must(json.Marshal(value)), '\n')))
}

// rawClient takes ids from one node with net/http, and keeps a connection for each caller.
func rawClient(node string) call {
	client := &http.Client{Timeout: timeout, Transport: &http.Transport{MaxIdleConnsPerHost: maxCallers}}
	url := node + "/seq/ordered"
	return func(context.Context) (int64, error) {
		response, err := client.Post(url, "", nil)
		if err != nil {
			return 0, err
		}
		defer response.Body.Close()
		body, err := io.ReadAll(response.Body)
		if err != nil {
			return 0, err
		}
		if response.StatusCode != http.StatusOK {
			return 0, errors.New(string(body))
		}
		return strconv.ParseInt(string(body), 10, 64)
	}
}

// randomUUID makes the 16 bytes of a UUID of version 4. The standard library has no UUIDs.
func randomUUID(context.Context) (int64, error) {
	var uuid [16]byte
	_, err := rand.Read(uuid[:])
	uuid[6] = uuid[6]&0x0f | 0x40
	uuid[8] = uuid[8]&0x3f | 0x80
	return 0, err
}

func lastOf(next call, repeats int) (last int64) {
	ctx := context.Background()
	for i := 0; i < repeats; i++ {
		number := must(next(ctx))
		if number < last {
			log.Fatalf("%d came after %d", number, last)
		}
		last = number
	}
	return last
}

// repeat returns the numbers of the calls. The last call begins after isOver is true.
func repeat(next func() int64, isOver func() bool) (numbers []int64) {
	for isLast := false; !isLast; {
		isLast = isOver()
		numbers = append(numbers, next())
	}
	return numbers
}

func together(callers int, caller func(index int) []int64) [][]int64 {
	numbers := make([][]int64, callers)
	var running sync.WaitGroup
	for index := range numbers {
		running.Add(1)
		go func(index int) {
			defer running.Done()
			numbers[index] = caller(index)
		}(index)
	}
	running.Wait()
	return numbers
}

func measure(next call, callers, repeats int, duration time.Duration) []any {
	began := time.Now()
	numbers := together(callers, func(int) []int64 {
		return repeat(func() int64 { return lastOf(next, repeats) },
			func() bool { return time.Since(began) >= duration })
	})
	return []any{time.Since(began).Seconds(), numbers}
}

func failover(nodes []string) []any {
	cluster := must(ticketd.New(ticketd.Config{Nodes: nodes}))
	defer cluster.Close()
	var raw []call
	for _, url := range nodes {
		raw = append(raw, rawClient(url))
	}
	var hasMoved atomic.Bool
	node := 0
	rawNext := func(ctx context.Context) (int64, error) {
		for ; ; node = (node + 1) % len(raw) {
			if number, err := raw[node](ctx); err == nil {
				hasMoved.Store(node != 0)
				return number, nil
			}
		}
	}

	both := []call{cluster.Sequence("ordered", 0).Next, rawNext}
	for _, next := range both {
		lastOf(next, callsBeforeKill)
	}
	var longest [2]float64
	answer("ready")
	numbers := together(len(both), func(index int) []int64 {
		return repeat(func() int64 {
			began := time.Now()
			number := lastOf(both[index], 1)
			if pause := time.Since(began).Seconds(); pause > longest[index] {
				longest[index] = pause
			}
			return number
		}, hasMoved.Load)
	})
	return []any{longest, numbers}
}

func main() {
	cluster := must(ticketd.New(ticketd.Config{}))
	follower := must(ticketd.New(ticketd.Config{Nodes: []string{os.Getenv("FOLLOWER")}}))
	calls := map[string]call{
		"ordered": cluster.Sequence("ordered", 0).Next,
		"raw":     rawClient(os.Getenv("TICKETD_NODES")),
		"cached":  cluster.Sequence("cached", 0, ticketd.WithCache(cacheSize)).Next,
		"uuid":    randomUUID,
		"lock": func(ctx context.Context) (int64, error) {
			lock := must(cluster.Lock(ctx, "contended", lockTTL))
			lock.Release()
			return lock.Number, nil
		},
		"timestamp":          cluster.Timestamps(0).Next,
		"follower_timestamp": follower.Timestamps(0).Next,
	}
	var names []string
	for name := range calls {
		names = append(names, name)
	}
	answer([]any{"Go " + regexp.MustCompile(`\d+\.\d+`).FindString(runtime.Version()), names})
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		words := strings.Fields(lines.Text())
		if words[0] == "failover" {
			answer(failover(strings.Split(words[1], ",")))
		} else {
			seconds := must(strconv.ParseFloat(words[3], 64))
			answer(measure(calls[words[0]], must(strconv.Atoi(words[1])), must(strconv.Atoi(words[2])),
				time.Duration(seconds*float64(time.Second))))
		}
	}
}

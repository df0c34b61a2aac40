// Calls a copy of examples/go. support/copied_code.py describes the input and the output.
package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"math/rand"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"

	"shop/ticketd"
)

var (
	cluster = ticketd.NewCluster(strings.Split(os.Getenv("TICKETD_NODES"), ","),
		os.Getenv("TOKEN"), nil)
	sequence = cluster.Sequence("ids", 0)
	lock     *ticketd.Lock
	keeps    atomic.Bool
)

// now reads CLOCK_MONOTONIC, which the package time does not reveal.
func now() int64 {
	var clock syscall.Timespec
	syscall.Syscall(syscall.SYS_CLOCK_GETTIME, 1, uintptr(unsafe.Pointer(&clock)), 0)
	return clock.Nano()
}

func integer(text string) int64 {
	number, _ := strconv.ParseInt(text, 10, 64)
	return number
}

func record(kind string, began, ended, number int64) {
	fmt.Println(kind, os.Getpid(), began, ended, number, number)
}

func repeat(step func(began int64) error) {
	for {
		began := now()
		if err := step(began); errors.Is(err, context.DeadlineExceeded) {
			record("failed", began, now(), 0)
		} else if err != nil {
			panic(err)
		}
	}
}

func take(began int64) error {
	id, err := sequence.Next(context.Background())
	if err == nil {
		record("ordered", began, now(), id)
	}
	time.Sleep(time.Duration(rand.Intn(400)) * time.Millisecond)
	return err
}

func contend(began int64) error {
	turn, err := cluster.Lock(context.Background(), "leader", 2*time.Second)
	if err != nil {
		return err
	}
	defer turn.Release()
	for asked := now(); turn.Held(); asked = now() {
		record("holds", began, asked, turn.Number)
		if !keeps.Load() && rand.Float64() > 0.6 {
			return nil
		}
		time.Sleep(30 * time.Millisecond)
	}
	record("lost", began, now(), turn.Number)
	return nil
}

func run(words []string) (result any, err error) {
	switch words[0] {
	case "sequence":
		sequence = cluster.Sequence(words[1], integer(words[2]))
	case "next":
		return sequence.Next(context.Background())
	case "lock":
		ctx, cancel := context.WithTimeout(context.Background(), time.Duration(integer(words[3]))*time.Second)
		defer cancel()
		if lock, err = cluster.Lock(ctx, words[1], time.Duration(integer(words[2]))*time.Second); err == nil {
			return lock.Number, nil
		}
	case "held":
		return lock.Held(), nil
	case "spin":
		fmt.Println("spinning")
		var last int64
		for asked := now(); lock.Held(); asked = now() {
			last = asked
		}
		return last, nil
	case "lost":
		<-lock.Context().Done()
	case "release":
		lock.Release()
	}
	return "ok", err
}

func main() {
	inTrial := len(os.Args) > 1
	if inTrial {
		rand.Seed(integer(os.Args[1]))
		for _, step := range []func(int64) error{take, take, take, contend} {
			go repeat(step)
		}
	}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		var refusal *ticketd.Refusal
		if inTrial {
			keeps.Store(lines.Text() == "keep")
			record("done", now(), now(), 0)
		} else if result, err := run(strings.Split(lines.Text(), "\t")); errors.As(err, &refusal) {
			fmt.Println("refused", refusal)
		} else if err != nil {
			fmt.Println("failed", err)
		} else {
			fmt.Println(result)
		}
	}
}

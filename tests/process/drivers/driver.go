// Calls the Go library. support/drivers.py describes the input and the output.
package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"log"
	"net/url"
	"os"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"time"

	"ticketd"
)

var objects, cancels sync.Map
var output = log.New(os.Stdout, "", 0)

var sentinels = map[string]error{
	"unavailable": ticketd.ErrUnavailable, "invalid": ticketd.ErrInvalid, "canceled": context.Canceled,
	"closed": ticketd.ErrClosed,
}

// source is a sequence, or timestamps.
type source interface {
	Next(context.Context) (int64, error)
	Take(context.Context, int) (ticketd.Range, error)
}

type form struct{ url.Values }

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func parse(text string) form { return form{must(url.ParseQuery(text))} }

func (f form) integer(name string) int64 {
	if !f.Has(name) {
		return 0
	}
	return must(strconv.ParseInt(f.Get(name), 10, 64))
}

func (f form) duration(name string) time.Duration {
	if !f.Has(name) {
		return 0
	}
	return must(time.ParseDuration(f.Get(name) + "s"))
}

func (f form) document() ticketd.Document {
	return ticketd.Document{Reference: f.Get("reference"), Date: f.Get("date"),
		Fingerprint: f.Get("fingerprint"), Period: f.Get("period")}
}

func newCluster(given form) (*ticketd.Cluster, error) {
	config := ticketd.Config{Token: given.Get("token"), CAFile: given.Get("ca"),
		RetryFor: given.duration("retry"), Timeout: given.duration("timeout")}
	if given.Has("nodes") {
		config.Nodes = strings.Split(given.Get("nodes"), ",")
	}
	if given.Get("retry") == "0" {
		config.RetryFor = -1
	}
	return ticketd.New(config)
}

func acquire(ctx context.Context, cluster *ticketd.Cluster, given form) (*ticketd.Lock, error) {
	name, ttl := given.Get("name"), given.duration("ttl")
	options := []ticketd.LockOption{ticketd.WithText(given.Get("text")), ticketd.WithHold(given.duration("hold"))}
	if given.Get("wait") == "0" {
		return cluster.TryLock(ctx, name, ttl, options...)
	}
	if given.Has("wait") {
		limited, cancel := context.WithTimeout(ctx, given.duration("wait"))
		defer cancel()
		lock, err := cluster.Lock(limited, name, ttl, options...)
		if errors.Is(err, context.DeadlineExceeded) && limited.Err() != nil {
			err = &ticketd.Refusal{Status: 409, Name: string(ticketd.ErrLockHeld), Retry: true}
		}
		return lock, err
	}
	return cluster.Lock(ctx, name, ttl, options...)
}

func logHolders(ctx context.Context, watch *ticketd.Watch) error {
	for {
		switch holder, err := watch.Next(ctx); {
		case err != nil:
			return err
		case holder == nil:
			fmt.Fprintln(os.Stderr, "free")
		default:
			fmt.Fprintln(os.Stderr, "holder", holder.Number, holder.Text)
		}
	}
}

func call(ctx context.Context, tag string, target any, command string, given form) (any, error) {
	cluster, _ := target.(*ticketd.Cluster)
	sequence, _ := target.(source)
	series, _ := target.(*ticketd.Series)
	lock, _ := target.(*ticketd.Lock)
	switch command {
	case "ping":
	case "client":
		made, err := newCluster(given)
		objects.Store(tag, made)
		return "", err
	case "cancel":
		cancel, _ := cancels.Load(given.Get("call"))
		cancel.(context.CancelFunc)()
	case "threads":
		return runtime.NumGoroutine(), nil
	case "collect":
		objects.Delete(given.Get("client"))
		runtime.GC()
	case "close":
		cluster.Close()
	case "holder":
		it, err := cluster.Holder(ctx, given.Get("name"))
		if it == nil {
			return "", err
		}
		return fmt.Sprintf("%d\n%s\n%s\n%d", it.Number, it.Owner, it.Text, it.Since.Unix()), nil
	case "watch":
		return "", logHolders(ctx, cluster.Watch(given.Get("name")))
	case "sequence":
		options := []ticketd.SequenceOption{ticketd.WithCache(int(given.integer("cache")))}
		if given.Has("max") {
			options = append(options, ticketd.WithMax(given.integer("max")))
		}
		objects.Store(tag, cluster.Sequence(given.Get("name"), given.integer("highest"), options...))
	case "timestamps":
		objects.Store(tag, cluster.Timestamps(given.integer("highest")))
	case "series":
		objects.Store(tag, cluster.Series(given.Get("name"), given.Get("highest"), ticketd.Definition{
			Format: given.Get("format"), Dates: given.Get("dates"), Start: given.integer("start")}))
	case "lock":
		made, err := acquire(ctx, cluster, given)
		if err != nil {
			return "", err
		}
		objects.Store(tag, made)
		return made.Number, nil
	case "next":
		var ids []string
		for len(ids) == 0 || len(ids) < int(given.integer("times")) {
			id, err := sequence.Next(ctx)
			if err != nil {
				return "", err
			}
			ids = append(ids, fmt.Sprint(id))
		}
		return strings.Join(ids, " "), nil
	case "range":
		ids, err := sequence.Take(ctx, int(given.integer("count")))
		return fmt.Sprint(ids.First, ids.Last), err
	case "create":
		return "", series.Create(ctx)
	case "take":
		return series.Take(ctx, given.document(), given.Get("highest"))
	case "batch":
		var documents []ticketd.Document
		for _, line := range strings.Fields(given.Get("documents")) {
			documents = append(documents, parse(line).document())
		}
		numbers, err := series.TakeMany(ctx, documents, given.Get("highest"))
		return strings.Join(numbers, "\n"), err
	case "void":
		return series.Void(ctx, given.document(), given.Get("reason"), given.Get("highest"))
	case "held":
		return lock.Held(), nil
	case "lost":
		<-lock.Context().Done()
	case "spin":
		fmt.Fprintln(os.Stderr, "spinning")
		var last time.Time
		for now := time.Now(); lock.Held(); now = time.Now() {
			last = now
		}
		return float64(last.UnixMicro()) / 1e6, nil
	case "release":
		lock.Release()
	default:
		panic(command)
	}
	return "", nil
}

func describe(err error) url.Values {
	fields := url.Values{"message": {err.Error()}, "trace": {fmt.Sprintf("%+v", err)},
		"retry": {fmt.Sprint(ticketd.CanRetry(err))}}
	name, refusal, outage := "unknown", (*ticketd.Refusal)(nil), (*ticketd.Unavailable)(nil)
	if !errors.As(err, &refusal) && errors.As(err, &outage) {
		refusal = outage.Reason
	}
	for each, sentinel := range sentinels {
		if errors.Is(err, sentinel) {
			name = each
		}
	}
	if refusal != nil {
		details := url.Values{}
		for name, value := range refusal.Details {
			details.Set(name, fmt.Sprint(value))
		}
		fields.Set("status", fmt.Sprint(refusal.Status))
		fields.Set("details", details.Encode())
		if name = refusal.Name; name != "" && !errors.Is(err, ticketd.Named(name)) {
			panic("errors.Is does not match " + name)
		}
	}
	fields.Set("error", name)
	return fields
}

func main() {
	lines := bufio.NewScanner(os.Stdin)
	lines.Buffer(nil, 1<<24)
	for lines.Scan() {
		words := strings.Split(lines.Text(), " ")
		target, _ := objects.Load(words[1])
		ctx, cancel := context.WithCancel(context.Background())
		cancels.Store(words[0], cancel)
		go func() {
			value, err := call(ctx, words[0], target, words[2], parse(words[3]))
			fields := url.Values{"value": {fmt.Sprint(value)}}
			if err != nil {
				fields = describe(err)
			}
			output.Println(words[0], fields.Encode())
		}()
	}
}

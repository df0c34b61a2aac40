// Package ticketd takes ids, locks and invoice numbers from a ticketd cluster.
//
// Create one [Cluster], and get a [Sequence], [Timestamps], a [Lock] or a [Series] from it. Each
// call asks the next node if one fails. All types but [Watch] are safe for concurrent use.
package ticketd

import (
	"crypto/tls"
	"log"
	"math"
	"os"
	"strconv"
	"strings"
	"time"
)

const defaultURL = "http://127.0.0.1:8000"

// throwawayURL returns the node that a test has started in this process or in its parent, or "".
func throwawayURL() string { return os.Getenv("TICKETD_THROWAWAY") }

// Config says how to reach a cluster. An empty field comes from its environment variable.
type Config struct {
	// Nodes has the URLs of all nodes, the nearest first. Variable: TICKETD_NODES, with commas.
	// Default: http://127.0.0.1:8000.
	Nodes []string
	// Token identifies the user. Variable: TICKETD_TOKEN.
	Token string
	// CAFile is a PEM file with the authorities of the nodes' certificates. Variable:
	// TICKETD_TLS_CA, unless TLS is set. Default: the system's authorities.
	CAFile string
	// TLS has further settings for https.
	TLS *tls.Config
	// RetryFor is how long a request is repeated. A negative value means not at all. Variable:
	// TICKETD_RETRY_SECONDS. Default: 15 s.
	RetryFor time.Duration
	// Timeout is how long one node may take to answer. Default: 3 s.
	Timeout time.Duration
	// Logger gets warnings about work in the background. Default: log.Default().
	Logger *log.Logger

	source      string // names the variable that has the nodes, for messages
	isThrowaway bool
}

// complete fills the empty fields, and checks those that concern no single node.
func (c *Config) complete() error {
	if len(c.Nodes) == 0 {
		urls := os.Getenv("TICKETD_NODES")
		c.source = " (the nodes come from TICKETD_NODES)"
		if urls == "" {
			urls, c.source = defaultURL, " (TICKETD_NODES is not set)"
		}
		c.Nodes = strings.Split(urls, ",")
	}
	c.Token = strings.TrimSpace(or(c.Token, os.Getenv("TICKETD_TOKEN")))
	if url := throwawayURL(); url != "" {
		c.Nodes, c.Token, c.source, c.isThrowaway = []string{url}, "", "", true
	}
	if strings.IndexFunc(c.Token, func(r rune) bool { return r < ' ' || r > '~' }) >= 0 {
		return invalid("the token must be one line of ASCII")
	}
	if c.TLS == nil {
		c.CAFile = or(c.CAFile, os.Getenv("TICKETD_TLS_CA"))
	}
	if c.RetryFor == 0 {
		text := or(os.Getenv("TICKETD_RETRY_SECONDS"), "15")
		seconds, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
		if err != nil || !(seconds >= 0) {
			return invalid("TICKETD_RETRY_SECONDS must be a number of seconds, but is %q", text)
		}
		c.RetryFor = time.Duration(math.Min(seconds, math.MaxInt32) * float64(time.Second))
	}
	if c.Timeout < 0 {
		return invalid("the timeout must be positive, but is %v", c.Timeout)
	}
	c.Timeout, c.Logger = or(c.Timeout, 3*time.Second), or(c.Logger, log.Default())
	return nil
}

func or[T comparable](value, fallback T) T {
	var zero T
	if value == zero {
		return fallback
	}
	return value
}

func least[T ~int64 | ~uint64](a, b T) T {
	if a < b {
		return a
	}
	return b
}

func greatest(a, b time.Duration) time.Duration { return -least(-a, -b) }

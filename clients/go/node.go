package ticketd

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"time"
)

const maxReplyBytes = 16 << 20

type request struct {
	method, target string
	body           []byte
	// isExpected tells the reply from a proxy's own page, and from the reply to another request.
	isExpected func(*reply) bool
	// These limits can only shorten those of the Config. 0 leaves them as they are.
	timeout, retryFor time.Duration
	wait              time.Duration // The node may wait this long on purpose.
	first             *node         // It replaces the preferred node.
	slots             chan struct{} // Unless it is nil, each attempt waits for one.
	mayBeRedirected   bool          // With --redirect, only the leader answers.
	// polls numbers the attempts to take a lock. Such an attempt is never canceled: it may still
	// arrive after its owner has left the queue, and only its reply tells us so.
	polls *atomic.Int64
}

// reply has the fields that the library reads from any kind of reply.
type reply struct {
	Name, Owner, Reference, State, Text, Period, Time string

	Number     int64   `json:",string"`
	First      *uint64 `json:",string"`
	Count      uint64
	Numbers    []string
	Since      time.Time
	Held       *bool
	isReplayed bool
	node       *node
	sent       time.Time // Before the successful attempt.
}

// node keeps the connections to one URL. It uses no proxy and follows no redirect, so the token
// goes nowhere else.
type node struct {
	url, token  string
	index       int
	transport   *http.Transport
	isThrowaway bool
	isClosed    atomic.Bool
	abandoned   atomic.Pointer[time.Time] // When the oldest call began that was canceled since the last response.
}

func newNode(address string, config *Config) (*node, error) {
	address = strings.TrimRight(strings.TrimSpace(address), "/")
	parsed, err := url.Parse(address)
	if err != nil || parsed.Scheme != "http" && parsed.Scheme != "https" || !hasHost(parsed) ||
		strings.ContainsAny(address, "@?#, ") {
		// The message omits the value, which may contain a password.
		return nil, invalid("the URL of a node must look like %s%s", defaultURL, config.source)
	}
	trust := or(config.TLS.Clone(), &tls.Config{})
	if config.CAFile != "" && parsed.Scheme == "https" {
		certificates, err := os.ReadFile(config.CAFile)
		if err != nil {
			return nil, invalid("%v", err)
		}
		if trust.RootCAs = x509.NewCertPool(); !trust.RootCAs.AppendCertsFromPEM(certificates) {
			return nil, invalid("%s has no certificate in PEM format", config.CAFile)
		}
	} else if config.CAFile != "" && config.Token != "" && parsed.Hostname() != "localhost" &&
		!net.ParseIP(parsed.Hostname()).IsLoopback() {
		return nil, invalid("%s would get the token in plain text, although TICKETD_TLS_CA or "+
			"CAFile is set: write https%s", address, config.source)
	}
	// Since Go 1.23, a connection attempt outlives its request, so it needs limits of its own.
	return &node{url: address, token: config.Token, isThrowaway: config.isThrowaway, transport: &http.Transport{
		DialContext:         (&net.Dialer{Timeout: config.Timeout}).DialContext,
		TLSHandshakeTimeout: config.Timeout,
		TLSClientConfig:     trust,
		MaxIdleConnsPerHost: slotCount + renewalSlotCount,
		DisableCompression:  true,
	}}, nil
}

func hasHost(u *url.URL) bool {
	port, err := strconv.ParseUint(or(u.Port(), "80"), 10, 16)
	return u.Hostname() != "" && err == nil && port != 0
}

// exchange returns a response whose body is read and closed.
func (n *node) exchange(ctx context.Context, r *request, timeout time.Duration) (*http.Response, []byte, error) {
	defer n.tidyUp()
	target, token := n.url+r.target, n.token
	if url := throwawayURL(); url != "" && !n.isThrowaway { // the cluster is older than the test
		target, token = url+r.target, ""
	}
	if r.polls != nil {
		ctx, target = context.Background(), target+"&poll="+decimal(r.polls.Add(1))
	}
	var isReused bool
	attempt, cancel := context.WithTimeout(httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		GotConn: func(got httptrace.GotConnInfo) { isReused = got.Reused }}), timeout)
	defer cancel()
	message, err := http.NewRequestWithContext(attempt, r.method, target, bytes.NewReader(r.body))
	if err != nil {
		return nil, nil, err
	}
	message.Header["Accept"] = []string{"application/json, application/problem+json"}
	// This header is not sent. It lets net/http try again if the node has closed an idle connection.
	message.Header["Idempotency-Key"] = nil
	if token != "" {
		message.Header.Set("Authorization", "Bearer "+token)
	}
	response, err := n.transport.RoundTrip(message)
	if err != nil {
		if isReused && ctx.Err() == nil { // a firewall may have dropped the idle connections too
			n.transport.CloseIdleConnections()
		}
		if ctx.Err() == nil && attempt.Err() != nil { // do not blame the caller's context
			err = os.ErrDeadlineExceeded
		}
		return nil, nil, err
	}
	defer response.Body.Close()
	n.abandoned.Store(nil)
	body, err := io.ReadAll(http.MaxBytesReader(nil, response.Body, maxReplyBytes))
	return response, body, err
}

// tidyUp closes the idle connections if the cluster is closed.
func (n *node) tidyUp() {
	if n.isClosed.Load() {
		n.transport.CloseIdleConnections()
	}
}

// noteAbandoned reports whether canceled calls have waited long enough to blame the node. Otherwise
// callers with short deadlines would never leave a silent one.
func (n *node) noteAbandoned(began time.Time) bool {
	n.abandoned.CompareAndSwap(nil, &began)
	return time.Since(*or(n.abandoned.Load(), &began)) >= maxPause
}

func (n *node) isReady() bool {
	response, body, err := n.exchange(context.Background(), &request{method: "GET", target: "/readyz"}, time.Second)
	return err == nil && response.StatusCode == http.StatusOK && string(body) == "ok\n"
}

func (n *node) refusalOf(status int, body []byte) *Refusal {
	refusal := &Refusal{Status: status}
	_ = json.Unmarshal(body, &refusal.Details) // any other body has no fields
	if refusal.Name, _ = refusal.Details["name"].(string); refusal.Name != "" {
		refusal.Text, _ = refusal.Details["detail"].(string)
		refusal.Retry = refusal.Details["retry"] == true || status == http.StatusGatewayTimeout
		return refusal
	}
	// A proxy's refusal does not say whether a retry can help.
	isTemporary := status == 408 || status == 429 || status == 507 || isOutage(status)
	return &Refusal{Status: status, Text: n.excerpt(status, body), Retry: isTemporary}
}

// excerpt describes a response that is not ticketd's. A proxy's page may quote the request.
func (n *node) excerpt(status int, body []byte) string {
	if n.token != "" {
		body = bytes.ReplaceAll(body, []byte(n.token), []byte("..."))
	}
	text := strings.TrimSpace(string(body[:least(int64(len(body)), 500)]))
	if strings.Replace(n.url, "localhost", "127.0.0.1", 1) == defaultURL && !isOutage(status) {
		text += " (port 8000 does not answer like ticketd: give ticketd another --http-port, and set TICKETD_NODES)"
	}
	return text
}

func isOutage(status int) bool { return 502 <= status && status <= 504 }

// targetOf escapes the segments. The query has those pairs of a name and a value that have a value.
func targetOf(segments []string, pairs ...string) string {
	target, separator := "", "?"
	for _, segment := range segments {
		target += "/" + url.PathEscape(segment)
	}
	for i := 0; i < len(pairs); i += 2 {
		if pairs[i+1] != "" {
			target, separator = target+separator+pairs[i]+"="+url.QueryEscape(pairs[i+1]), "&"
		}
	}
	return target
}

// decimal returns "" for 0, so that targetOf leaves the parameter out.
func decimal[T int64 | uint64](number T) string {
	if number == 0 {
		return ""
	}
	return strconv.FormatUint(uint64(number), 10)
}

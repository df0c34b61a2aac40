// A client for ticketd's series. Copy this file into a package, change the package clause, and
// delete everything from main on.
//
// To try it: go run take.go SERIES REFERENCE [YYYY-MM-DD [HIGHEST [FINGERPRINT]]]
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"strings"
	"sync/atomic"
	"time"
)

const defaultURL = "http://127.0.0.1:8000"
const notTicketd = " (port 8000 does not answer like ticketd: give ticketd another --http-port," +
	" and set TICKETD_NODES)"

// unset matches how programs print a value that was never set, including the nil UUID.
var unset = regexp.MustCompile(`^([0-]{24,}|None|null|NULL|undefined|<nil>|\[object \w+])$`)

// Error is a refusal, or says that no node has answered in time.
type Error struct {
	Name    string         // Such as "period-closed". Empty unless ticketd itself has refused.
	Status  int            // 0 if no node has answered.
	Retry   bool           // The same call may succeed later, and this one may have taken effect.
	Details map[string]any // The values of a refusal, such as "earliest_date".
	Message string
}

func (e *Error) Error() string { return e.Message }

// isFromCluster reports whether each node would say the same. Other refusals may come from one
// node's access file, disk, version or proxy.
func (e *Error) isFromCluster() bool {
	if e.Status == 400 || e.Status == 404 || e.Status == 413 {
		return e.Name != "" && e.Name != "no-route"
	}
	return e.Status == 409 || e.Status == 410 || e.Status == 422
}

// after adds to a refusal that another attempt, if there is one, may have taken effect.
func (e *Error) after(doubt *Error) *Error {
	if doubt != nil {
		e.Retry = true
		e.Message += "; another attempt may have taken effect: " + doubt.Message
		if e.Details != nil {
			e.Details["retry"], e.Details["done"] = true, "unknown"
		}
	}
	return e
}

// Config says how to reach a cluster. NewClient reads empty fields from the environment.
type Config struct {
	Nodes    []string      // TICKETD_NODES
	Token    string        // TICKETD_TOKEN
	CAFile   string        // TICKETD_TLS_CA
	RetryFor time.Duration // TICKETD_RETRY_SECONDS
}

// TakeOptions has the optional parameters of a take.
type TakeOptions struct {
	Date        string // The date on the document, as YYYY-MM-DD.
	Fingerprint string // Tells the document from another one with the same reference.
	Highest     string // Your newest number, so that a series that is behind does not repeat it.
	Period      string // For a format with {period}.
}

// Client talks to one cluster. Create it once: goroutines can share it.
type Client struct {
	config    Config
	source    string // Names the variable that has the nodes, for messages.
	http      http.Client
	preferred atomic.Int32 // The index of the node to ask first.
}

type fields = map[string]string

// NewClient returns a client, which connects on first use.
func NewClient(config Config) (*Client, error) {
	source := ""
	if len(config.Nodes) == 0 {
		text := os.Getenv("TICKETD_NODES")
		source = " (the nodes come from TICKETD_NODES)"
		if text == "" {
			if os.Getenv("NODES") != "" {
				return nil, errors.New("NODES is ignored: set TICKETD_NODES to the URLs of ticketd's nodes")
			}
			text, source = defaultURL, " (TICKETD_NODES is not set)"
		}
		config.Nodes = strings.Split(text, ",")
	}
	config.Token = strings.TrimSpace(either(config.Token, os.Getenv("TICKETD_TOKEN")))
	if config.RetryFor == 0 {
		retryFor, err := time.ParseDuration(either(os.Getenv("TICKETD_RETRY_SECONDS"), "15") + "s")
		if err != nil {
			return nil, fmt.Errorf("TICKETD_RETRY_SECONDS must be a number of seconds: %w", err)
		}
		config.RetryFor = retryFor
	}
	trust := &tls.Config{}
	if file := either(config.CAFile, os.Getenv("TICKETD_TLS_CA")); file != "" {
		certificates, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		trust.RootCAs = x509.NewCertPool()
		trust.RootCAs.AppendCertsFromPEM(certificates)
	}
	// The token goes only to the nodes: this client uses no proxy, and follows no redirect.
	return &Client{config: config, source: source, http: http.Client{
		Timeout: 3 * time.Second,
		Transport: &http.Transport{
			TLSClientConfig: trust, MaxIdleConnsPerHost: 64, IdleConnTimeout: time.Minute},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}, nil
}

// Create creates the series unless it exists. The definition has keys such as "format".
func (c *Client) Create(ctx context.Context, series string, definition map[string]string) error {
	_, err := c.put(ctx, []string{series}, definition, fields{"name": series})
	return err
}

// Take gives the reference the next number, or returns the one that it has. The reference is a
// random UUID that you have stored with the document.
func (c *Client) Take(ctx context.Context, series, reference string, o TakeOptions) (string, error) {
	document, err := c.put(ctx, []string{series, "refs", reference},
		fields{"date": o.Date, "fingerprint": o.Fingerprint, "highest": o.Highest, "period": o.Period},
		fields{"reference": reference, "state": "issued", "text": ""})
	text, _ := document["text"].(string)
	return text, err
}

// Void voids the reference and its number. Pass the fingerprint of its take, or "" if it had none.
func (c *Client) Void(ctx context.Context, series, reference, reason, fingerprint string) error {
	_, err := c.put(ctx, []string{series, "refs", reference, "void"},
		fields{"reason": reason, "fingerprint": fingerprint},
		fields{"reference": reference, "state": "void"})
	return err
}

// put asks one node after the other until one decides. After a refusal, another round needs a node
// that has asked for patience, so that a dead one does not delay the news of a wrong token.
func (c *Client) put(ctx context.Context, segments []string,
	parameters, expected fields) (map[string]any, error) {
	if unset.MatchString(expected["reference"]) || unset.MatchString(parameters["period"]) {
		return nil, errors.New("the reference or the period comes from a variable that was never set")
	}
	target, err := targetOf(segments, parameters)
	if err != nil {
		return nil, err
	}
	deadline := time.Now().Add(c.config.RetryFor)
	var refused, temporary, doubt *Error
	size, temporaryAt := len(c.config.Nodes), 0
	for index, count := int(c.preferred.Load()), 1; ; count++ {
		node := strings.Trim(c.config.Nodes[index], " /")
		request, err := http.NewRequestWithContext(ctx, http.MethodPut, node+target, nil)
		if err != nil {
			return nil, fmt.Errorf("%w%s", err, c.source)
		}
		reply, err := c.send(request, expected)
		var refusal *Error
		if err == nil || errors.As(err, &refusal) && refusal.isFromCluster() {
			return reply, err
		}
		isUnavailable := refusal == nil || isRetried(refusal.Status)
		switch {
		case isUnavailable:
			doubt = &Error{Retry: true, Message: node + ": " + err.Error() + c.source}
			if refusal != nil && refusal.Name != "" {
				temporary, temporaryAt = refusal, count
			}
		case refused == nil:
			refused = refusal
		case refusal.Status >= 500 && refusal.Status != refused.Status:
			doubt = refusal
		}
		index = (index + 1) % size
		c.preferred.Store(int32(index))
		isLate := time.Now().After(deadline) && (isUnavailable || count%size == 0)
		switch {
		case ctx.Err() != nil:
			return nil, ctx.Err()
		case refused != nil && count%size == 0 && count-temporaryAt >= size:
			return nil, refused.after(doubt)
		case isLate && temporary != nil: // It says more than the silence of another node.
			return nil, temporary
		case isLate && refused != nil:
			return nil, refused.after(doubt)
		case isLate:
			return nil, doubt
		case !isUnavailable:
			continue
		}
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-time.After(100 * time.Millisecond):
		}
	}
}

// send accepts only a reply with the expected fields, where "" stands for any text. That rules out
// a proxy's own page, and the reply to another request.
func (c *Client) send(request *http.Request, expected fields) (map[string]any, error) {
	request.Header.Set("Accept", "application/json, application/problem+json")
	if c.config.Token != "" {
		request.Header.Set("Authorization", "Bearer "+c.config.Token)
	}
	response, err := c.http.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return nil, err
	}
	var reply map[string]any
	_ = json.Unmarshal(body, &reply) // Any other body has no fields.
	node := strings.Replace(request.URL.Scheme+"://"+request.URL.Host, "localhost", "127.0.0.1", 1)
	hint := ""
	if node == defaultURL && reply["name"] == nil && !isRetried(response.StatusCode) {
		hint = notTicketd
	}
	if status := response.StatusCode; status != http.StatusOK {
		name, _ := reply["name"].(string)
		detail, _ := reply["detail"].(string)
		// A proxy's refusal has only its status.
		retry := reply["retry"] == true || name == "" && (status == 408 || status == 429 || status == 507)
		return nil, &Error{Name: name, Status: status, Retry: retry, Details: reply,
			Message: fmt.Sprintf("%d %s%s", status, either(detail, string(body)), hint)}
	}
	for name, value := range expected {
		if found, _ := reply[name].(string); found == "" || value != "" && found != value {
			return nil, fmt.Errorf("unexpected response: %s%s", body, hint)
		}
	}
	return reply, nil
}

func targetOf(segments []string, parameters fields) (string, error) {
	path := "/series"
	for _, segment := range segments {
		if segment == "" {
			return "", errors.New("the series or the reference is missing")
		}
		path += "/" + url.PathEscape(segment)
	}
	query := url.Values{}
	for name, value := range parameters {
		if value != "" {
			query.Set(name, value)
		}
	}
	return strings.TrimSuffix(path+"?"+query.Encode(), "?"), nil
}

func isRetried(status int) bool { return 502 <= status && status <= 504 }

func either(value, fallback string) string {
	if value == "" {
		return fallback
	}
	return value
}

func main() {
	if len(os.Args) < 3 {
		fmt.Fprintln(os.Stderr, "usage: take SERIES REFERENCE [YYYY-MM-DD [HIGHEST [FINGERPRINT]]]")
		os.Exit(1)
	}
	args := append(os.Args, "", "", "")
	text, err := take(nil, 0, args[1], args[2], args[3], args[4], args[5])
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	fmt.Println(text)
}

// take takes one number with a client of its own. Highest and the fingerprint may follow the date.
func take(nodes []string, retry time.Duration, series, reference, date string,
	more ...string) (string, error) {
	client, err := NewClient(Config{Nodes: nodes, RetryFor: retry})
	if err != nil {
		return "", err
	}
	defer client.http.CloseIdleConnections()
	var optional [2]string
	copy(optional[:], more)
	return client.Take(context.Background(), series, reference,
		TakeOptions{Date: date, Highest: optional[0], Fingerprint: optional[1]})
}

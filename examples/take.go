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
	"strings"
	"sync/atomic"
	"time"
)

// Error is a refusal, or says that no node has answered in time.
type Error struct {
	Name    string         // Such as "period-closed". Empty unless ticketd itself has refused.
	Status  int            // 0 if no node has answered.
	Retry   bool           // The same call may succeed later, and this one may have taken effect.
	Details map[string]any // The values of a refusal, such as "earliest_date".
	Message string
}

func (e *Error) Error() string { return e.Message }

// Config says how to reach a cluster. NewClient reads empty fields from the environment.
type Config struct {
	Nodes    []string      // NODES
	Token    string        // TICKETD_TOKEN
	CAFile   string        // TICKETD_TLS_CA
	RetryFor time.Duration // RETRY_SECONDS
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
	http      http.Client
	preferred atomic.Int32 // The index of the node to ask first.
}

type fields = map[string]string

// NewClient returns a client, which connects on first use.
func NewClient(config Config) (*Client, error) {
	if len(config.Nodes) == 0 {
		config.Nodes = strings.Split(either(os.Getenv("NODES"), "http://127.0.0.1:8000"), ",")
	}
	config.Token = strings.TrimSpace(either(config.Token, os.Getenv("TICKETD_TOKEN")))
	if config.RetryFor == 0 {
		retryFor, err := time.ParseDuration(either(os.Getenv("RETRY_SECONDS"), "15") + "s")
		if err != nil {
			return nil, fmt.Errorf("RETRY_SECONDS: %w", err)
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
	return &Client{config: config, http: http.Client{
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

// put asks one node after the other until one decides.
func (c *Client) put(ctx context.Context, segments []string,
	parameters, expected fields) (map[string]any, error) {
	target, err := targetOf(segments, parameters)
	if err != nil {
		return nil, err
	}
	deadline := time.Now().Add(c.config.RetryFor)
	last := &Error{}
	for index := int(c.preferred.Load()); ; {
		node := strings.Trim(c.config.Nodes[index], " /")
		request, err := http.NewRequestWithContext(ctx, http.MethodPut, node+target, nil)
		if err != nil {
			return nil, err
		}
		reply, err := c.send(request, expected)
		var refusal *Error
		switch {
		case err == nil || errors.As(err, &refusal) && (refusal.Status < 502 || refusal.Status > 504):
			return reply, err
		case refusal != nil && refusal.Name != "":
			last = refusal
		case last.Name == "": // A named refusal says more than the silence of another node.
			last = &Error{Retry: true, Message: node + ": " + err.Error()}
		}
		index = (index + 1) % len(c.config.Nodes)
		c.preferred.Store(int32(index))
		if ctx.Err() == nil && time.Now().After(deadline) {
			return nil, last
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
	if status := response.StatusCode; status != http.StatusOK {
		name, _ := reply["name"].(string)
		detail, _ := reply["detail"].(string)
		// A proxy's refusal has only its status.
		retry := reply["retry"] == true || name == "" && (status == 408 || status == 429 || status == 507)
		return nil, &Error{Name: name, Status: status, Retry: retry, Details: reply,
			Message: fmt.Sprintf("%d %s", status, either(detail, string(body)))}
	}
	for name, value := range expected {
		if found, _ := reply[name].(string); found == "" || value != "" && found != value {
			return nil, fmt.Errorf("unexpected response: %s", body)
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

// Takes a number of a series: go run take.go SERIES REFERENCE [YYYY-MM-DD [HIGHEST]]
// The reference is a random UUID that you have stored with the document. HIGHEST is the newest
// number that you have stored, so that a series that has fallen behind does not repeat it.
package main

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"strings"
	"time"
)

var token = strings.TrimSpace(os.Getenv("TICKETD_TOKEN"))

// The token goes only to the nodes: this client uses no proxy, and follows no redirect.
var client = http.Client{
	Timeout:       3 * time.Second,
	Transport:     &http.Transport{TLSClientConfig: &tls.Config{RootCAs: authorities()}},
	CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
}

// take asks one node after the other until one decides. After an error, it is safe to call again.
// It accepts at most one highest number.
func take(nodes []string, retry time.Duration, series, reference, date string,
	highest ...string) (string, error) {
	path := "/series/" + url.PathEscape(series) + "/refs/" + url.PathEscape(reference)
	query := url.Values{}
	if date != "" {
		query.Set("date", date)
	}
	if len(highest) > 0 && highest[0] != "" {
		query["highest"] = highest
	}
	if len(query) > 0 {
		path += "?" + query.Encode()
	}
	deadline := time.Now().Add(retry)
	for attempt := 0; ; attempt++ {
		node := nodes[attempt%len(nodes)]
		text, refused, err := put(node+path, reference)
		if err == nil {
			return text, nil
		}
		if refused || time.Now().After(deadline) {
			return "", fmt.Errorf("%s: %w", node, err)
		}
		time.Sleep(100 * time.Millisecond)
	}
}

func put(address, reference string) (text string, refused bool, err error) {
	request, err := http.NewRequest(http.MethodPut, address, nil)
	if err != nil {
		return "", true, err
	}
	request.Header.Set("Accept", "application/json")
	if token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	response, err := client.Do(request)
	if err != nil {
		return "", false, err
	}
	defer response.Body.Close()
	if status := response.StatusCode; status != http.StatusOK {
		message, _ := io.ReadAll(response.Body)
		return "", status < 502 || status > 504, fmt.Errorf("%d %s", status, message)
	}
	var document struct{ Reference, Text string }
	err = json.NewDecoder(response.Body).Decode(&document)
	if err == nil && (document.Reference != reference || document.Text == "") {
		return "", false, fmt.Errorf("unexpected response: %+v", document)
	}
	return document.Text, false, err
}

// authorities returns the certificates in TICKETD_TLS_CA, or nil for those that the system trusts.
func authorities() *x509.CertPool {
	file := os.Getenv("TICKETD_TLS_CA")
	if file == "" {
		return nil
	}
	certificates, err := os.ReadFile(file)
	if err != nil {
		log.Fatal(err)
	}
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(certificates)
	return pool
}

func setting(name, fallback string) string {
	if value, found := os.LookupEnv(name); found {
		return value
	}
	return fallback
}

func main() {
	if len(os.Args) < 3 {
		log.Fatal("usage: take SERIES REFERENCE [YYYY-MM-DD [HIGHEST]]")
	}
	nodes := strings.Split(setting("NODES", "http://127.0.0.1:8000"), ",")
	seconds, _ := strconv.Atoi(setting("RETRY_SECONDS", "15"))
	args := append(os.Args, "", "")
	text, err := take(nodes, time.Duration(seconds)*time.Second, args[1], args[2], args[3], args[4])
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(text)
}

//go:build unix

// Package ticketdtest runs a throwaway ticketd for the tests of an application.
package ticketdtest

import (
	"bufio"
	_ "embed" // for the script
	"io"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"syscall"
	"testing"
)

//go:embed throwaway.sh
var script string

var serving = regexp.MustCompile(`serving: http (\S+) `)

// Start runs a real, empty node until the end of the test, and returns its URL. Meanwhile all
// clusters of this process and of its new children use that node, so no test can take a real number.
// The program is $TICKETD, or ticketd on the PATH.
//
// Start sets environment variables, so a parallel test cannot call it. Its parent test can.
func Start(t testing.TB) string {
	t.Helper()
	node := command()
	input, err := node.StdinPipe()
	check(t, err)
	output, err := node.StdoutPipe()
	check(t, err)
	check(t, node.Start())
	t.Cleanup(func() {
		check(t, input.Close())
		check(t, node.Wait())
	})
	url, log := urlInLog(output)
	check(t, output.Close())
	if url == "" {
		t.Fatalf("ticketd did not start. Is it on the PATH, or in $TICKETD?%s", log)
	}
	t.Setenv("TICKETD_NODES", url)
	t.Setenv("TICKETD_THROWAWAY", url)
	return url
}

func command() *exec.Cmd {
	program := os.Getenv("TICKETD")
	if program == "" {
		program = "ticketd"
	}
	node := exec.Command("/bin/sh", "-c", script, "sh", program)
	node.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	node.Env = []string{}
	for _, variable := range os.Environ() {
		if !strings.HasPrefix(variable, "TICKETD_") {
			node.Env = append(node.Env, variable)
		}
	}
	return node
}

// urlInLog returns an empty URL if the log ends before the node serves.
func urlInLog(output io.Reader) (url, log string) {
	for lines := bufio.NewScanner(output); lines.Scan(); log += "\n" + lines.Text() {
		if found := serving.FindStringSubmatch(lines.Text()); found != nil {
			return "http://" + found[1], log
		}
	}
	return "", log
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatalf("the throwaway ticketd has failed: %v", err)
	}
}

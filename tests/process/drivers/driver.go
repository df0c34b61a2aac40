// Calls a copy of take.go. support/client_drivers.py describes the input and the output.
package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"shop/ticketd"
)

func call(client *ticketd.Client, words []string) (string, error) {
	ctx, series, given := context.Background(), words[1], map[string]string{}
	for _, word := range words[2:] {
		name, value, _ := strings.Cut(word, "=")
		given[name] = value
	}
	switch words[0] {
	case "create":
		return "", client.Create(ctx, series, given)
	case "void":
		return "", client.Void(ctx, series, given["reference"], given["reason"], given["fingerprint"])
	}
	return client.Take(ctx, series, given["reference"], ticketd.TakeOptions{Date: given["date"],
		Fingerprint: given["fingerprint"], Highest: given["highest"], Period: given["period"]})
}

func main() {
	client, err := ticketd.NewClient(ticketd.Config{})
	if err != nil {
		panic(err)
	}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		text, err := call(client, strings.Split(lines.Text(), "|"))
		var failure *ticketd.Error
		if errors.As(err, &failure) {
			date, _ := failure.Details["earliest_date"].(string)
			text = fmt.Sprintf("%s|%d|%t|%s|%s", failure.Name, failure.Status, failure.Retry, date, err)
		} else if err != nil {
			text = "invalid argument"
		}
		fmt.Println(strings.ReplaceAll(text, "\n", " "))
	}
}

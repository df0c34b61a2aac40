// Take takes a number of a series:
//
//	go run examples/take.go SERIES REFERENCE [YYYY-MM-DD [HIGHEST [FINGERPRINT]]]
//
// The reference is a random UUID that you have stored with the document. HIGHEST is the newest
// number that you have stored, so that a series that has fallen behind does not repeat it.
package main

import (
	"context"
	"fmt"
	"log"
	"os"

	"ticketd"
)

func main() {
	log.SetFlags(0)
	if len(os.Args) < 3 || len(os.Args) > 6 {
		log.Fatal("usage: take SERIES REFERENCE [YYYY-MM-DD [HIGHEST [FINGERPRINT]]]")
	}
	var args [5]string
	copy(args[:], os.Args[1:])
	name, highest := args[0], args[3]
	document := ticketd.Document{Reference: args[1], Date: args[2], Fingerprint: args[4]}

	cluster, err := ticketd.New(ticketd.Config{}) // reads TICKETD_NODES and TICKETD_TOKEN
	if err != nil {
		log.Fatal(err)
	}
	defer cluster.Close()
	series := cluster.Series(name, highest, ticketd.Definition{})
	number, err := series.Take(context.Background(), document, "")
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(number)
}

// Package driver has the parts that the clients of all peers share. Like `rustchat chat --send`, a
// client stores each line of its standard input, so that benches/compare times all systems alike.
package driver

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"sync"
	"time"
)

// Window is the number of unacknowledged messages that a sender may have, as in rustchat.
const Window = 4096

// A request that went to a dead leader is never answered, so a writer asks again this soon.
const writeInterval = 50 * time.Millisecond

// Store returns once a majority has the text.
type Store func(ctx context.Context, text string) error

// Must ends the program on an error.
func Must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

// FirstSuccess begins an attempt every interval until one succeeds. Earlier attempts go on
// meanwhile, so the interval may be shorter than a round trip.
func FirstSuccess[T any](interval time.Duration, attempt func(context.Context) (T, error)) T {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	results := make(chan T)
	for {
		go func() {
			if result, err := attempt(ctx); err == nil {
				select {
				case results <- result:
				case <-ctx.Done():
				}
			}
		}()
		select {
		case result := <-results:
			return result
		case <-time.After(interval):
		}
	}
}

// Lines iterates over standard input.
func Lines(yield func(string) bool) {
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		if !yield(lines.Text()) {
			return
		}
	}
}

// Send stores each line without waiting for earlier ones, and prints it once it is acknowledged.
func Send(store Store) {
	var pending sync.WaitGroup
	for text := range Lines {
		pending.Go(func() {
			Must(0, store(context.Background(), text))
			acknowledge(text)
		})
	}
	pending.Wait()
}

// Write is like Send, but stores one line at a time, and outlasts a failover.
func Write(store Store) {
	for text := range Lines {
		acknowledge(FirstSuccess(writeInterval, func(ctx context.Context) (string, error) {
			return text, store(ctx, text)
		}))
	}
}

func acknowledge(text string) {
	fmt.Printf("%s\n", Must(json.Marshal(map[string]string{"text": text})))
}

package driver

import (
	"context"
	"time"
)

const (
	retryInterval = 100 * time.Millisecond
	// Neither peer replaces a leader much sooner, so an earlier retry would only add load.
	minFirstRetry = time.Second
	maxFirstRetry = 2 * time.Second
	// Without a deadline, the NATS client would abandon each attempt after 5 s.
	writeDeadline = time.Hour
)

// success describes the attempt that was acknowledged first.
type success struct {
	server  int
	latency time.Duration
}

// Roam is like Write, but has a connection to every server. Each write starts at the server that
// acknowledged the previous one.
func Roam(urls []string, connect func(url string) Store) {
	var stores []Store
	for _, url := range urls {
		stores = append(stores, connect(url))
	}
	var previous success
	for text := range Lines {
		previous = storeAnywhere(stores, text, previous)
		acknowledge(text)
	}
}

// storeAnywhere tries the servers in turn, without cancelling earlier attempts.
func storeAnywhere(stores []Store, text string, previous success) success {
	ctx, cancel := context.WithTimeout(context.Background(), writeDeadline)
	defer cancel()
	successes := make(chan success)
	// A slow but working cluster gets no duplicates, whose syncs would delay the next write.
	wait := min(max(2*previous.latency, minFirstRetry), maxFirstRetry)
	for server := previous.server; ; server = (server + 1) % len(stores) {
		go func() {
			start := time.Now()
			if stores[server](ctx, text) == nil {
				select {
				case successes <- success{server, time.Since(start)}:
				case <-ctx.Done():
				}
			}
		}()
		select {
		case first := <-successes:
			return first
		case <-time.After(wait):
			wait = retryInterval
		}
	}
}

package main

import (
	"context"

	"github.com/nats-io/nats.go/jetstream"

	"peers/driver"
)

func storeIn(js jetstream.JetStream) driver.Store {
	return func(ctx context.Context, text string) error {
		_, err := js.Publish(ctx, "chat.0", []byte(text), jetstream.WithRetryAttempts(0))
		return err
	}
}

// bulk publishes the lines of standard input with a full window.
func bulk(js jetstream.JetStream) {
	for text := range driver.Lines {
		driver.Must(js.PublishAsync("chat.0", []byte(text), jetstream.WithStallWait(*deadline)))
	}
	<-js.PublishAsyncComplete()
}

// upload puts a file into the object store.
func upload(ctx context.Context, js jetstream.JetStream, path string) {
	store := driver.Must(js.ObjectStore(ctx, bucket))
	driver.Must(store.PutFile(ctx, path))
}

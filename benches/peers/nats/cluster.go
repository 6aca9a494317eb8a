package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

// retry begins an attempt every interval, and gives it that long, until one succeeds. JetStream
// never answers some requests, such as those before its first election, which can take over 5 s.
func retry(ctx context.Context, interval time.Duration, attempt func(context.Context) error) {
	for {
		limited, cancel := context.WithTimeout(ctx, interval)
		err := attempt(limited)
		if err != nil {
			<-limited.Done()
		}
		cancel()
		if err == nil {
			return
		}
		if ctx.Err() != nil {
			log.Fatal("giving up: ", err)
		}
	}
}

// connect waits until the server listens.
func connect(ctx context.Context, url string, opts ...jetstream.JetStreamOpt) jetstream.JetStream {
	var connection *nats.Conn
	retry(ctx, 50*time.Millisecond, func(context.Context) (err error) {
		connection, err = nats.Connect(url)
		return err
	})
	return must(jetstream.New(connection, opts...))
}

// awaitStream creates the stream if necessary, waits until all its copies are current, and returns
// the name of its leader.
func awaitStream(ctx context.Context, js jetstream.JetStream) (leader string) {
	config := jetstream.StreamConfig{
		Name: "CHAT", Subjects: []string{"chat.>"}, Replicas: 3, Storage: jetstream.FileStorage,
	}
	retry(ctx, 500*time.Millisecond, func(ctx context.Context) error {
		stream, err := js.CreateStream(ctx, config)
		if err != nil {
			return err
		}
		info, err := stream.Info(ctx)
		if err != nil {
			return err
		}
		cluster := info.Cluster
		if cluster == nil || cluster.Leader == "" || len(cluster.Replicas) != 2 ||
			!cluster.Replicas[0].Current || !cluster.Replicas[1].Current {
			return errors.New("the stream has no leader, or a copy is behind")
		}
		leader = cluster.Leader
		return nil
	})
	return leader
}

// writeLines publishes each line of standard input, and prints a line once it is acknowledged.
func writeLines(ctx context.Context, js jetstream.JetStream) {
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		retry(ctx, 50*time.Millisecond, func(ctx context.Context) error {
			_, err := js.Publish(ctx, "chat.0", lines.Bytes(), jetstream.WithRetryAttempts(0))
			return err
		})
		fmt.Println("stored")
	}
}

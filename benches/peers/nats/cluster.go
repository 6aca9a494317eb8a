package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"peers/driver"
)

const (
	bucket       = "files"
	pollInterval = 250 * time.Millisecond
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
func connect(ctx context.Context, url string) jetstream.JetStream {
	var connection *nats.Conn
	retry(ctx, 50*time.Millisecond, func(context.Context) (err error) {
		connection, err = nats.Connect(url)
		return err
	})
	return driver.Must(jetstream.New(connection,
		jetstream.WithPublishAsyncMaxPending(*window),
		jetstream.WithPublishAsyncErrHandler(func(_ jetstream.JetStream, _ *nats.Msg, err error) {
			log.Fatal("a message was not stored: ", err)
		})))
}

// createChat creates the stream of messages if necessary, and returns its name.
func createChat(js jetstream.JetStream) string {
	config := jetstream.StreamConfig{
		Name: "CHAT", Subjects: []string{"chat.>"}, Replicas: 3, Storage: jetstream.FileStorage,
	}
	driver.FirstSuccess(pollInterval, func(ctx context.Context) (jetstream.Stream, error) {
		return js.CreateStream(ctx, config)
	})
	return config.Name
}

// createFiles creates the object store if necessary, and returns the name of its stream.
func createFiles(js jetstream.JetStream) string {
	config := jetstream.ObjectStoreConfig{Bucket: bucket, Replicas: 3, Storage: jetstream.FileStorage}
	driver.FirstSuccess(pollInterval, func(ctx context.Context) (jetstream.ObjectStore, error) {
		return js.CreateObjectStore(ctx, config)
	})
	return "OBJ_" + bucket
}

// awaitLeader waits until all copies of the stream are current, and returns the leader's name.
func awaitLeader(js jetstream.JetStream, name string) string {
	return driver.FirstSuccess(pollInterval, func(ctx context.Context) (string, error) {
		stream, err := js.Stream(ctx, name)
		if err != nil {
			return "", err
		}
		cluster := stream.CachedInfo().Cluster
		if cluster == nil || cluster.Leader == "" || len(cluster.Replicas) != 2 ||
			!cluster.Replicas[0].Current || !cluster.Replicas[1].Current {
			return "", errors.New("the stream has no leader, or a copy is behind")
		}
		return cluster.Leader, nil
	})
}

// lead returns once the server with this number leads the stream, and all copies are current.
func lead(js jetstream.JetStream, stream string, number int) {
	target := fmt.Sprintf("n%d", number)
	request := fmt.Appendf(nil, `{"placement": {"preferred": %q}}`, target)
	for awaitLeader(js, stream) != target {
		_, err := js.Conn().Request("$JS.API.STREAM.LEADER.STEPDOWN."+stream, request, 3*time.Second)
		if err != nil {
			log.Print("repeating the transfer: ", err)
		}
	}
}

// Stores messages in an etcd cluster of three, through etcd's own client. Each message has a key.
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	etcd "go.etcd.io/etcd/client/v3"

	"peers/driver"
)

// The default of --max-txn-ops.
const putsPerTransaction = 128

var (
	servers = flag.String("servers", "", "comma-separated server URLs: the first takes the messages")
	job     = flag.String("job", "send", "send | write | roam | bulk | lead | leader")
	leader  = flag.Int("leader", 1, "the number of the server that is to lead, for -job lead")
	keys    atomic.Int64
)

func main() {
	flag.Parse()
	urls := strings.Split(*servers, ",")
	switch *job {
	case "send":
		driver.Send(storeIn(connect(urls[0])))
	case "write":
		driver.Write(storeIn(connect(urls[0])))
	case "roam":
		driver.Roam(urls, func(url string) driver.Store { return storeIn(connect(url)) })
	case "bulk":
		bulk(connect(urls[0]))
	case "lead":
		lead(urls, *leader-1)
	case "leader":
		fmt.Println(currentLeader(urls) + 1)
	default:
		log.Fatalf("there is no job %q: see -help", *job)
	}
}

func connect(url string) *etcd.Client {
	return driver.Must(etcd.New(etcd.Config{Endpoints: []string{url}}))
}

func put(text string) etcd.Op {
	return etcd.OpPut(fmt.Sprintf("%d/%09d", os.Getpid(), keys.Add(1)), text)
}

func storeIn(client *etcd.Client) driver.Store {
	return func(ctx context.Context, text string) error {
		_, err := client.Do(ctx, put(text))
		return err
	}
}

// bulk is the best case for etcd: full transactions, which may overtake each other.
func bulk(client *etcd.Client) {
	var puts []etcd.Op
	for text := range driver.Lines {
		puts = append(puts, put(text))
	}
	var pending sync.WaitGroup
	window := make(chan struct{}, driver.Window/putsPerTransaction)
	for batch := range slices.Chunk(puts, putsPerTransaction) {
		window <- struct{}{}
		pending.Go(func() {
			driver.Must(client.Txn(context.Background()).Then(batch...).Commit())
			<-window
		})
	}
	pending.Wait()
}

// lead returns once the server with this index leads, and all have caught up.
func lead(urls []string, target int) {
	var clients []*etcd.Client
	for _, url := range urls {
		clients = append(clients, connect(url))
	}
	for {
		ids := awaitMembers(clients)
		status := driver.Must(clients[0].Status(context.Background(), urls[0]))
		current := slices.Index(ids, status.Leader)
		if current == target {
			return
		}
		if current >= 0 {
			ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
			if _, err := clients[current].MoveLeader(ctx, ids[target]); err != nil {
				log.Print("repeating the transfer: ", err)
			}
			cancel()
		}
	}
}

// currentLeader waits until a server leads, and returns its index.
func currentLeader(urls []string) int {
	client := connect(urls[0])
	for {
		for index, url := range urls {
			status := driver.Must(client.Status(context.Background(), url))
			if status.Leader == status.Header.MemberId {
				return index
			}
		}
		time.Sleep(100 * time.Millisecond)
	}
}

// awaitMembers returns their IDs. A member acknowledges a write only once it has caught up.
func awaitMembers(clients []*etcd.Client) []uint64 {
	ids := make([]uint64, len(clients))
	var pending sync.WaitGroup
	for index, client := range clients {
		pending.Go(func() {
			write := func(ctx context.Context) (*etcd.PutResponse, error) {
				return client.Put(ctx, "ready", "")
			}
			ids[index] = driver.FirstSuccess(100*time.Millisecond, write).Header.MemberId
		})
	}
	pending.Wait()
	return ids
}

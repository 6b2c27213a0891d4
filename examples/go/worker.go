// Registers itself, takes a lock, and follows a key, all under one lease: go build worker.go && ./worker NAME
package main

import (
	"bufio"
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"os/signal"
	"syscall"
	"time"
)

const ttl = 15 * time.Second
const host = "127.0.0.1" // The address at which callers reach this machine.

// A node never redirects, and another page must not count as a renewal.
var client = http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}

type object = map[string]any

// reply has the fields that this program reads from replies and events.
type reply struct {
	ID, Token, InstanceCount int64
	Type, Value              string
	Holder                   struct{ Token int64 }
}

// refused means that a call has failed, and that repeating it does not help.
type refused struct{ Code, Detail string }

func (problem refused) Error() string { return problem.Code + " " + problem.Detail }

func send(ctx context.Context, method, path string, body object, key string) (io.ReadCloser, error) {
	url := os.Getenv("DISTER_URL")
	if url == "" {
		url = "http://127.0.0.1:4168"
	}
	var content []byte
	if body != nil {
		content, _ = json.Marshal(body)
	}
	request, err := http.NewRequestWithContext(ctx, method, url+"/api/v1"+path, bytes.NewReader(content))
	if err != nil {
		return nil, refused{Detail: err.Error()}
	}
	request.Header.Set("content-type", "application/json")
	if key != "" {
		request.Header.Set("idempotency-key", key)
	}
	if token := os.Getenv("DISTER_TOKEN"); token != "" {
		request.Header.Set("authorization", "Bearer "+token)
	}
	response, err := client.Do(request)
	if err != nil {
		return nil, err
	}
	status := response.StatusCode
	if status == 200 {
		return response.Body, nil
	}
	defer response.Body.Close()
	if status >= 500 || status == 408 || status == 429 {
		return nil, errors.New(response.Status)
	}
	problem := refused{Detail: response.Status} // A proxy answers in HTML.
	json.NewDecoder(response.Body).Decode(&problem)
	return nil, problem
}

// retry repeats a task until it succeeds or is refused, or until the context ends.
func retry(ctx context.Context, task func() error) error {
	for {
		err := task()
		if err == nil || errors.As(err, &refused{}) || ctx.Err() != nil {
			return err
		}
		log.Print(err)
		sleep(ctx, time.Second)
	}
}

func sleep(ctx context.Context, duration time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(duration):
	}
}

func call(ctx context.Context, method, path string, body object) (result reply, err error) {
	key := make([]byte, 16) // The same for each try, so that a write is applied only once.
	if _, err = rand.Read(key); err != nil {
		return result, err
	}
	err = retry(ctx, func() error {
		ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
		defer cancel()
		content, err := send(ctx, method, path, body, fmt.Sprintf("%x", key))
		if err != nil {
			return err
		}
		defer content.Close()
		return json.NewDecoder(content).Decode(&result)
	})
	return result, err
}

// follow handles the current state, and then each change. Each new connection starts with the state.
func follow(ctx context.Context, target string, handle func(event reply) error) error {
	return retry(ctx, func() error {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		// A node sends an event at least every 10 seconds, so a silent connection is dead.
		silence := time.AfterFunc(15*time.Second, cancel)
		defer silence.Stop()
		stream, err := send(ctx, "GET", "/watch?"+target, nil, "")
		if err != nil {
			return err
		}
		defer stream.Close()
		for lines := bufio.NewReader(stream); err == nil; silence.Reset(15 * time.Second) {
			var line []byte
			var event reply
			if line, err = lines.ReadBytes('\n'); err == nil && bytes.HasPrefix(line, []byte("data: ")) {
				if err = json.Unmarshal(line[6:], &event); err == nil {
					err = handle(event)
				}
			}
		}
		return err
	})
}

// renew renews the lease, and returns the time before the request, because the reply can be late.
func renew(ctx context.Context, lease int64) (time.Time, error) {
	sent := time.Now()
	_, err := call(ctx, "POST", fmt.Sprintf("/leases/%d/renew", lease), nil)
	return sent, err
}

// keepRenewing returns when the lease has ended, or when no renewal was confirmed within the TTL.
func keepRenewing(ctx context.Context, lease int64, sent time.Time) (err error) {
	for err == nil {
		valid, cancel := context.WithDeadline(ctx, sent.Add(ttl))
		sleep(valid, time.Until(sent.Add(ttl/3)))
		sent, err = renew(valid, lease)
		cancel()
	}
	return err
}

func register(ctx context.Context, lease int64, name, query string) error {
	instance := object{"host": host, "checks": []object{}, "lease": lease}
	_, err := call(ctx, "PUT", "/services/painter/instances/"+name+query, instance)
	return err
}

// keepRegistered registers again if the instance was removed, but never takes the id from another process.
func keepRegistered(ctx context.Context, lease int64, name string) error {
	for {
		sleep(ctx, ttl/3)
		details, err := call(ctx, "GET", fmt.Sprintf("/leases/%d", lease), nil)
		if err == nil && details.InstanceCount == 0 {
			err = register(ctx, lease, name, fmt.Sprintf("?ifLease=%d", lease))
		}
		if problem, _ := err.(refused); err != nil && problem.Code != "DISTER_ERR_CONFLICT" {
			return err
		}
	}
}

func takeLock(ctx context.Context, lease int64) (int64, error) {
	for {
		lock, err := call(ctx, "POST", "/locks/wall?waitMs=2000&keep=true", object{"lease": lease})
		if problem, _ := err.(refused); problem.Code != "DISTER_ERR_LOCK_HELD" {
			return lock.Token, err
		}
	}
}

func watchLock(ctx context.Context, token int64) error {
	return follow(ctx, "lock=wall", func(reply) error {
		// A new watch does not mention a free lock, so ask at each event.
		lock, err := call(ctx, "GET", "/locks/wall", nil)
		if err == nil && lock.Holder.Token != token {
			return refused{Detail: "the lock is lost"}
		}
		return err
	})
}

func work(ctx context.Context, lease int64, name string) error {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	sent, err := renew(ctx, lease)
	if err != nil {
		return err
	}
	go func() { log.Print(keepRenewing(ctx, lease, sent)); stop() }()
	if err := register(ctx, lease, name, ""); err != nil {
		return err
	}
	go func() { log.Print(keepRegistered(ctx, lease, name)); stop() }()
	token, err := takeLock(ctx, lease)
	if err != nil {
		return err
	}
	go func() { log.Print(watchLock(ctx, token)); stop() }()
	fmt.Println("leading")
	return follow(ctx, "key=color", func(event reply) (err error) {
		if event.Type == "put" {
			// With the fence, the write fails if the lock was lost in the meantime.
			path := fmt.Sprintf("/batch/set-keys?fence=wall:%d", token)
			_, err = call(ctx, "POST", path, object{"wall": event.Value + " by " + name})
		}
		return err
	})
}

func main() {
	name := os.Args[1]
	ctx, _ := signal.NotifyContext(context.Background(), syscall.SIGTERM, syscall.SIGINT)
	lease, err := call(ctx, "POST", "/leases", object{"ttlMs": ttl.Milliseconds()})
	if err == nil {
		err = work(ctx, lease.ID, name)
		fmt.Println("stopped")
		// This removes the instance, and frees the lock. If no node answers, the lease expires.
		ending, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		call(ending, "DELETE", fmt.Sprintf("/leases/%d", lease.ID), nil)
		cancel()
	}
	if ctx.Err() == nil {
		log.Fatal(err)
	}
}

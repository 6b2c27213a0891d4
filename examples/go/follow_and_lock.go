// Holds a lock while it changes a key, and follows the key: go run follow_and_lock.go http://127.0.0.1:4168
package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"strings"
	"time"
)

func call(method, path, body string) (data struct{ Lease, Token int }) {
	request, _ := http.NewRequest(method, os.Args[1]+"/api/v1"+path, strings.NewReader(body))
	request.Header.Set("content-type", "application/json")
	reply, err := http.DefaultClient.Do(request)
	if err != nil || reply.StatusCode != 200 {
		panic(fmt.Sprint(reply, err))
	}
	json.NewDecoder(reply.Body).Decode(&data)
	return data
}

func main() {
	call("PUT", "/keys/color", "blue")
	lock := call("PUT", "/locks/painter?waitMs=60000", `{"ttlMs":10000}`)
	go func() {
		for ; ; time.Sleep(3 * time.Second) {
			call("POST", fmt.Sprintf("/leases/%d/renew", lock.Lease), "")
		}
	}()
	stream, _ := http.Get(os.Args[1] + "/api/v1/watch?key=color")
	call("PUT", fmt.Sprintf("/keys/color?fence=painter:%d", lock.Token), "red") // Fails if the lock was lost.
	event := struct{ Type, Value string }{}
	for lines := bufio.NewScanner(stream.Body); event.Value != "red" && lines.Scan(); {
		field, data, _ := strings.Cut(lines.Text(), ": ")
		if field == "data" && json.Unmarshal([]byte(data), &event) == nil && event.Type == "put" {
			fmt.Println("color is", event.Value)
		}
	}
}

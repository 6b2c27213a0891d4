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

func post(path, body string) (data struct{ Lease, Token int }) {
	reply, err := http.Post(os.Args[1]+path, "application/json", strings.NewReader(body))
	if err != nil || reply.StatusCode != 200 {
		panic(fmt.Sprint(reply, err))
	}
	json.NewDecoder(reply.Body).Decode(&struct{ Data any }{&data})
	return data
}

func main() {
	post("/kv", `{"color":"blue"}`)
	lock := post("/lock?wait=60000", `{"name":"painter","ttl":10000}`)
	go func() {
		for ; ; time.Sleep(3 * time.Second) {
			post("/lease/renew", fmt.Sprintf("[%d]", lock.Lease))
		}
	}()
	stream, _ := http.Get(os.Args[1] + "/watch?k=color")
	post(fmt.Sprintf("/kv?fence=painter:%d", lock.Token), `{"color":"red"}`) // Fails if the lock was lost.
	event := struct{ Type, Value string }{}
	for lines := bufio.NewScanner(stream.Body); event.Value != "red" && lines.Scan(); {
		field, data, _ := strings.Cut(lines.Text(), ": ")
		if field == "data" && json.Unmarshal([]byte(data), &event) == nil && event.Type == "put" {
			fmt.Println("color is", event.Value)
		}
	}
}

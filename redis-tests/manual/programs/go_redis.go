// Increments keys with the manual's go-redis client. See ../snippets_test.py.
package main

import (
	"bufio"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"time"

	"gopkg.in/redis.v5"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func main() {
	certificate := must(tls.LoadX509KeyPair("client.crt", "client.key"))
	authorities := x509.NewCertPool()
	authorities.AppendCertsFromPEM(must(os.ReadFile("ca.crt")))
	// From develop/applications.md: the block with "redis.NewClient("

	for keys := bufio.NewScanner(os.Stdin); keys.Scan(); {
		if value, err := client.Incr(keys.Text()).Result(); err != nil {
			fmt.Println("error", err)
		} else {
			fmt.Println(value)
		}
	}
}

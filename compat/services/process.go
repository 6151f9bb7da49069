package services

import (
	"context"
	"log"
	"os"
	"os/signal"
	"strings"
	"syscall"
)

// brokers returns the bootstrap servers from the environment.
func brokers() []string { return strings.Split(os.Getenv("KAFKA_BOOTSTRAP_SERVERS"), ",") }

// untilSignal returns a context that ends when the process is asked to stop.
func untilSignal() (context.Context, context.CancelFunc) {
	return signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
}

// check ends the process after an error, and relies on its supervisor to start it again.
func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

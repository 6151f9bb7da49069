package main

import (
	"context"
	"syscall/js"

	"github.com/brokersim/brokersim/cmd/internal/lessons"
)

// serveTasks responds to the course's page (assets/task.js in package lessons) for as long as its tab is open.
// Requests take effect in the order of the student's clicks.
func serveTasks(ctx context.Context) {
	var lab lessons.Lab
	requests := make(chan js.Value, 1024)
	js.Global().Call("serve", js.FuncOf(func(_ js.Value, args []js.Value) any {
		select {
		case requests <- args[0]:
		default: // a callback must not block
			post(map[string]any{"id": args[0].Get("id").Int(), "text": "the cluster is busy", "failed": true})
		}
		return nil
	}))
	for r := range requests {
		text, err := lab.Respond(ctx, r.Get("path").String(), r.Get("command").String())
		postResponse(r.Get("id").Int(), text, err)
	}
}

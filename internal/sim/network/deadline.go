package network

import (
	"sync"
	"time"
)

// A deadline wakes the goroutines that wait on a sync.Cond when its time passes. The Cond's mutex guards its fields.
type deadline struct {
	wake   *sync.Cond
	at     time.Time
	timer  *time.Timer // created when the first deadline in the future is set
	passed bool
}

// setLocked moves the deadline to t; the zero time removes it. If t has passed already, it wakes
// the waiters.
func (d *deadline) setLocked(t time.Time) {
	d.passed = false
	if t.IsZero() {
		d.stopLocked()
		return
	}
	now := time.Now()
	left := t.Sub(now)
	if left <= 0 {
		d.stopLocked()
		d.passed = true
		d.wake.Broadcast()
		return
	}
	d.at = now.Add(left)
	if d.timer == nil {
		d.timer = time.AfterFunc(left, d.fire)
	} else {
		d.timer.Reset(left)
	}
}

func (d *deadline) fire() {
	d.wake.L.Lock()
	defer d.wake.L.Unlock()
	if !d.at.IsZero() && !time.Now().Before(d.at) {
		d.passed = true
		d.wake.Broadcast()
	}
}

func (d *deadline) stopLocked() {
	d.at = time.Time{}
	if d.timer != nil {
		d.timer.Stop()
	}
}

package brokersim

import (
	"reflect"
	"testing"

	"github.com/stretchr/testify/require"
)

// Every method of a nil Broker or Node panics with a message that explains the cause and what to do.
func TestNilNode_MethodsPanicWithAdvice(t *testing.T) {
	for want, nilNode := range map[string]any{
		"there is no such broker (*Broker is nil)":         (*Broker)(nil),
		"there is no such coordinator node (*Node is nil)": (*Node)(nil),
	} {
		v := reflect.ValueOf(nilNode)
		require.Greater(t, v.NumMethod(), 5)
		for i := range v.NumMethod() {
			name, method := v.Type().Method(i).Name, v.Method(i)
			t.Run(v.Type().String()+"."+name, func(t *testing.T) {
				defer func() {
					message, _ := recover().(string)
					require.Contains(t, message, want)
					require.Contains(t, message, "wait for")
				}()
				args := make([]reflect.Value, method.Type().NumIn())
				for i := range args {
					args[i] = reflect.Zero(method.Type().In(i))
				}
				method.Call(args)
			})
		}
	}
}

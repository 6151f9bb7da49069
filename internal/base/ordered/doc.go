// Package ordered has sorted maps whose copies share the nodes that neither has changed. A [Map] has strings as keys,
// and a [Tree] has any keys.
//
// It is the only package that instantiates a B-tree. Go compiles the methods of a generic type again in each package
// that can reach the type, even through unexported fields, and one B-tree costs more than a second. So the B-trees here
// hold untyped values, are stored in fields of type any, and are used only by functions that are never inlined.
package ordered

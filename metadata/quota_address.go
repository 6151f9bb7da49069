package metadata

import (
	"cmp"
	"encoding/binary"
	"iter"
	"net/netip"
	"strconv"
	"strings"
)

// parseIP returns the address that the name of an ip entity denotes. It accepts "localhost" and the literals of
// Java's InetAddress, which Kafka uses. It never queries DNS. As in Java, it ignores an IPv6 zone and treats an
// IPv4-mapped address as IPv4.
func parseIP(name string) (addr netip.Addr, ok bool) {
	if strings.EqualFold(name, "localhost") {
		name = "127.0.0.1"
	}
	if !strings.Contains(name, ":") {
		return parseIPv4(name)
	}
	if strings.HasPrefix(name, "[") && strings.HasSuffix(name, "]") {
		name = name[1 : len(name)-1]
	}
	addr, err := netip.ParseAddr(name)
	return addr.WithZone("").Unmap(), err == nil
}

// parseIPv4 reads one to four decimal numbers. The last one fills the bytes that are left, so 127.1 is 127.0.0.1.
func parseIPv4(name string) (addr netip.Addr, ok bool) {
	var value uint64
	left, parts := 32, strings.SplitN(name, ".", 4)
	for i, part := range parts {
		bits := 8
		if i == len(parts)-1 {
			bits = left
		}
		n, err := strconv.ParseUint(part, 10, bits)
		if err != nil {
			return addr, false
		}
		value, left = value<<bits|n, left-bits
	}
	return netip.AddrFromSlice(binary.BigEndian.AppendUint32(nil, uint32(value)))
}

// An ipSpelling is the name of an ip entity, with the address that it denotes.
type ipSpelling struct {
	addr netip.Addr
	name string
}

func (s ipSpelling) compare(other ipSpelling) int {
	return cmp.Or(s.addr.Compare(other.addr), cmp.Compare(s.name, other.name))
}

// IPSpellings yields the names of the ip entities that have a quota and denote the same address as ip. An entity
// keeps the name that its client gave it, as in Kafka, so one address can have several.
func (im *Image) IPSpellings(ip string) iter.Seq[string] {
	return func(yield func(string) bool) {
		addr, _ := parseIP(ip)
		for s := range treeFrom(im.ipSpellings, ipSpelling{addr: addr}) {
			if s.addr != addr || !yield(s.name) {
				return
			}
		}
	}
}

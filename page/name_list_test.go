package page

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

func TestNameList_IsAnArrayOfTheNames(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var list nameList
		names := []string{}
		for range 20 {
			from := rapid.IntRange(0, len(names)).Draw(t, "from")
			to := rapid.IntRange(from, min(from+3, len(names))).Draw(t, "to")
			var added []string
			for _, n := range rapid.SliceOfN(rapid.IntRange(0, 99), 0, 20).Draw(t, "added") {
				added = append(added, key(n))
			}
			names = slices.Replace(names, from, to, added...)
			list = list.replacedBy(names)
			want, _ := json.Marshal(names)
			got, err := json.Marshal(list)
			require.NoError(t, err)
			require.Equal(t, string(want), string(got))
			require.Nil(t, diff(tree{"names": list}, tree{"names": list.replacedBy(names)}))
		}
	})
}

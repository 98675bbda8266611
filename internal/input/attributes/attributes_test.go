package attributes

import "testing"

func TestGet(t *testing.T) {
	values := map[string]string{"userId": "ann", "userid": "bob", "City": "sh", "cookie:City": "bj", "CITY-A": "1", "City-a": "2"}
	for _, tt := range []struct {
		name, want string
		ok         bool
	}{
		{"userId", "ann", true},
		{"userid", "bob", true},
		{"USERID", "ann", true},
		{"city", "sh", true},
		{"city-A", "1", true},
		{"cookie:City", "bj", true},
		{"cookie:city", "", false},
		{"town", "", false},
	} {
		for range 20 { // the order of the map must not matter
			if got, ok := Get(values, tt.name); got != tt.want || ok != tt.ok {
				t.Fatalf("Get(%q) = %q, %t, want %q, %t", tt.name, got, ok, tt.want, tt.ok)
			}
		}
	}
}

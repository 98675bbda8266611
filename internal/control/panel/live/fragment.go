package live

import (
	"html/template"
	"slices"
)

// Fragment is a part of a page with live updates: the HTML element with the id.
type Fragment struct {
	ID   string        `json:"id"`
	HTML template.HTML `json:"html"`
	// Rows are elements within the fragment. If only rows differ, viewers receive only these.
	Rows            []Fragment    `json:"-"`
	HTMLWithoutRows template.HTML `json:"-"` // the element without its rows
}

// changedFragments returns the parts that have changed between before and after.
func changedFragments(before, after []Fragment) (updated []Fragment) {
	was := map[string]*Fragment{}
	for i := range before {
		was[before[i].ID] = &before[i]
	}
	for _, f := range after {
		old := was[f.ID]
		switch {
		case old == nil, old.HTMLWithoutRows != f.HTMLWithoutRows, !slices.EqualFunc(old.Rows, f.Rows, func(a, b Fragment) bool { return a.ID == b.ID }):
			updated = append(updated, f)
		case len(f.Rows) == 0:
			if old.HTML != f.HTML {
				updated = append(updated, f)
			}
		default:
			for i, row := range f.Rows {
				if row.HTML != old.Rows[i].HTML {
					updated = append(updated, row)
				}
			}
		}
	}
	return updated
}

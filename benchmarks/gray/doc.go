// Package gray compares the cost of a decision by a hundred entry rules with the cost of feature
// flags with the same rules in other libraries. It links no middleware.
package gray

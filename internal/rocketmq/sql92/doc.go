// Package sql92 evaluates the expressions with which RocketMQ brokers select messages (selectors of
// type SQL92). It behaves like RocketMQ 5.3.3, including these peculiarities:
//
//   - NULL works as in SQL, but CONTAINS, STARTSWITH and ENDSWITH are false instead of NULL.
//   - NOT applies only to the next term.
//   - All properties are texts. A property that is compared with a number is parsed as a number.
package sql92

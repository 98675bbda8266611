// Package condition checks whether a request matches the conditions of a rule,
// by the attributes of the request. Conditions are compiled once with a [Compiler]. Evaluating them
// does not allocate, with the exceptions listed at [Test.Ask].
//
//	{attribute: tenant, in: [t1, t2]}            one of these values
//	{attribute: tenant, list: friends}           in a list that has its own document
//	{attribute: user-id, prefix: qa-}            begins with qa-
//	{attribute: host, glob: "*.example.com"}     pattern of path.Match
//	{attribute: phone, match: "^1[3-9]"}         regular expression (RE2)
//	{attribute: age, number: {from: 18, below: 65}}
//	{attribute: app, version: {from: 2.3.0, below: 3.0.0}}
//	{attribute: ip, network: [10.0.0.0/8]}
//	{attribute: user-agent, agent: [mobile, tablet]}
//	{attribute: user-id, percent: 12.5}          by a salted hash of the value
//	{attribute: user-id, thousandths: 30}        exactly: value mod 1000 < 30
//	{chance: 5}                                  5 % of requests, by their seed
//	{time: {days: [sat, sun], from: "08:00", to: "20:00", zone: Asia/Shanghai}}
//	{all: […]}, {any: […]}, {not: …}
//
// If a request lacks an attribute, or the value has the wrong type, the request matches neither
// the condition nor its negation: the answer is [Unknown].
package condition

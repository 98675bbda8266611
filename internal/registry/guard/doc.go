// Package guard makes external instances follow the traffic rules. These are
// instances without the SDK, such as those of a Java provider. The package sets their enabled flag,
// weight and metadata through the admin API of Nacos. These values take precedence over those that
// the instances' own clients send. `bluegreen registry guard` runs this package as a process.
//
// The pure function [newPlans] calculates the edits. A [Guard] manages one colour of one service.
// It reports to control like a process of that colour, so that release steps wait for it. Its report
// lists the instances with their versions and starts, so that deployments wait for them. During a release it
// keeps a routing rule, by which a Dubbo service calls its own colour. It has no information about the work
// inside the instances: docs/java.md describes the consequences.
package guard

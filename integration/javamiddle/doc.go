// Package javamiddle tests that requests stay on one colour through Java Dubbo services, with the
// rules of `bluegreen registry java`. It contains only tests.
package javamiddle

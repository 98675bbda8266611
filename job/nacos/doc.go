// Package nacos is for services: it coordinates the jobs of a service through Nacos. Its
// [Coordinator] is the [job.Coordinator] for services that have more than one process. Package job/cron
// sets it up, so only a program that calls [job.New] needs this package.
//
// Claims are configurations in a separate group, [Group]. Every service needs write access to it.
// Services do not need write access to the group of the rules, which controls production traffic.
// The members of a job are ephemeral instances of a Nacos service in the same group: one service
// for each job, and one instance for each process.
//
// The package needs compare-and-set, which Nacos with its embedded storage has since 2.3.2. Without it, the
// first claim fails with [nacos.ErrNoCAS]. Each claim is one request, and one write to the database
// of Nacos. Each process uses two connections for all its jobs.
package nacos

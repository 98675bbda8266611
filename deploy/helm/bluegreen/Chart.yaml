apiVersion: v2
name: bluegreen
description: Sticky blue-green releases for groups of Deployments, with a controller, a panel and metrics
type: application
version: 0.10.0
kubeVersion: ">=1.29.0-0"
home: https://github.com/bluegreen-go/bluegreen

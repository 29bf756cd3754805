apiVersion: v2
name: brolga
description: A Kafka-compatible broker with its controller quorum, web console and schema registry
type: application
version: 0.3.0
appVersion: 0.3.0
kubeVersion: ">=1.25.0-0"
keywords: [kafka, streaming]

apiVersion: v2
name: ticketd
description: A server of numbers that never repeat, for ids, invoices and locks
version: 1.3.0
appVersion: 1.3.0
kubeVersion: ">=1.27.0-0"

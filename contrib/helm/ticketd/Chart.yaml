apiVersion: v2
name: ticketd
description: A server of numbers that never repeat, for ids, invoices and locks
version: 3.0.0
appVersion: 3.0.0
kubeVersion: ">=1.27.0-0"

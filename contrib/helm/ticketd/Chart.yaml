apiVersion: v2
name: ticketd
description: A cluster that gives every document one number, and accounts for every number
version: 1.2.0
appVersion: 1.2.0
kubeVersion: ">=1.27.0-0"

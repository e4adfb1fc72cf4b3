apiVersion: v2
name: hexcab
description: The services of hexcab, a ride-dispatch platform. Its stores run elsewhere.
type: application
version: 0.1.7
appVersion: 0.1.7

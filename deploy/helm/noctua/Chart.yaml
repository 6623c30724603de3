apiVersion: v2
name: noctua
description: One node of Noctua, a distributed failover coordinator. Install it in one cluster of each region.
type: application
# Both are the version in meson.build.
version: 0.7.0
appVersion: 0.7.0

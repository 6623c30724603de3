# A whole platform: README.md in this folder explains it. Check it with: noctuactl spec validate FILE
version: 1
regions:
  us-east-1: {}
  us-west-2: {}
  eu-west-1: {role: witness}

notify:
  team: {slack: file:slack-incident-response}
  users: {statuspage: file:statuspage-key, page: kctbh9vrtdwd, components: [8kbf7d35c070], delay: {P1: 30m, P2: 2h}}
  executives: {slack: file:slack-executives, severity: P2, delay: {P2: 1h}}
  support: {slack: file:slack-support, severity: P2, delay: {P1: 15m, P2: 1h}}
  partners: {webhook: file:partners, severity: P1, delay: {P1: 1h}}

services:
  nocturnal:
    owner: platform
    mode: auto                 # begin with `observe` until the first drill has passed
    home: us-east-1
    targets: [us-west-2]
    objectives:
      api: {rto: 15m}
      database: {rto: 30m, rpo: 1h}
    policy:
      confirm: 30s
      cooldown: 2m
      lease: 20s               # for workers.yaml
      prepare: suspected       # the standby's pods start during `confirm`
    notify:
      severity: P0
      every: 15m
      initial: Nocturnal has a fault, and we are working on it. The next update follows in $every.
      progress: We are still working on the fault. The next update follows in $every.
      resolution: Nocturnal works again. We are sorry for the trouble.

    public_url: https://nocturnal.com/
    checks:
      api:
        url: https://$region.nocturnal.com/api/health
        expect: 200
    mongo:
      uri: mongodb://db-e1.nocturnal.com,db-w1.nocturnal.com,db-x1.nocturnal.com/?replicaSet=rs0&tls=true
      credentials: file:mongo
      write_check: nocturnal.noctua
    databases:                 # together, these two limits stay within the RPO
      redis: {program: redis status, max_lag: 30m, max_lag_age: 30m}
    dns:
      zone: Z1234567890ABC
      latch: {us-west-2: nocturnal-latch-usw2}   # Route 53 takes no changes while us-east-1 is down
      records:
        nocturnal.com:
          type: A
          values:
            us-east-1: [192.0.2.1]
            us-west-2: [192.0.2.2]
    capacity:
      app:
        kubernetes: {cluster: eks/nocturnal, namespace: nocturnal, deployment: nocturnal-app}
        minimum: 3
        standby: 2
    backups:                   # S3 replicates each bucket to the other one
      east: {s3: nocturnal-backups-us-east-1/backups/, region: us-east-1, every: 1h, suffix: .tar.gz}
      west: {s3: nocturnal-backups-us-west-2/backups/, region: us-west-2, every: 1h, suffix: .tar.gz}

    before_switch: prepare-region
    runbooks:
      # --- The loss of a region
      prepare-region:
        timeout: 8m            # users wait for this runbook, and the RTO is 15 minutes
        steps:
          - run: sync-uploads.sh --if-switchover
            timeout: 5m
          - run: redis promote
            timeout: 1m
          - run: terraform.sh
            timeout: 6m
      after-move:
        after: [failover, switchover]
        steps:
          - http: https://nocturnal.com/api/health
            for: 1m
          - run: sync-uploads.sh
            timeout: 1h
      region-is-back:
        - run: redis stop
        - run: sync-uploads.sh
          timeout: 1h
        - approve: Erase what only the old Redis has?
        - run: redis follow
          timeout: 30m
      prepare-terraform:       # so that no move waits for a download
        at: "03:30"
        steps:
          - run: terraform.sh prepare us-west-2
            on: us-west-2
          - run: terraform.sh prepare us-east-1
            on: us-east-1

      # --- Other disasters
      restart-app:
        expect: 15m
        steps:
          - notify: initial
          - scale: app
            to: 6
          - restart: app
          - http: https://nocturnal.com/api/health
            for: 1m
          - notify: resolution
      restore-database:
        expect: 30m
        moves: hold
        inputs:
          backup: {pattern: "[0-9]{8}_[0-9]{6}"}
        steps:
          - notify: initial
          - approve: Have the writers stopped, and may backup $backup replace the database?
            by: another
          - run: restore.sh production $backup
            timeout: 45m
          - approve: Do the writers run again?
          - http: https://nocturnal.com/api/health
            for: 1m
          - notify: resolution
      restore-collection:
        expect: 1h
        moves: hold
        inputs:
          backup: {pattern: "[0-9]{8}_[0-9]{6}"}
          collection: {pattern: "[A-Za-z][A-Za-z0-9_]*"}
        steps:
          - approve: Have the writers stopped, and may backup $backup replace the collection $collection?
            by: another
          - run: restore.sh production $backup $collection
            timeout: 45m
          - approve: Does the application find its data valid, and do the writers run again?
      contain-breach:
        expect: 10m
        inputs:
          key: {pattern: "AKIA[A-Z0-9]{16}|none", default: none}
          address: {pattern: "[0-9]{1,3}[.][0-9]{1,3}[.][0-9]{1,3}[.][0-9]{1,3}|none", default: none}
        steps:
          - run: contain.sh key $key
          - run: contain.sh address $address
          - run: contain.sh secrets
      recover-from-breach:
        expect: 2h
        moves: hold
        inputs:
          backup: {pattern: "[0-9]{8}_[0-9]{6}"}
          tag: {pattern: "[A-Za-z0-9][A-Za-z0-9_.-]*"}
        steps:
          - approve: Have the writers stopped, and are backup $backup and image $tag older than the breach?
            by: another
          - run: restore.sh production $backup
            timeout: 45m
          - run: deploy.sh --clean $tag
          - approve: Do the writers run again?
          - http: https://nocturnal.com/api/health
            for: 1m
          - run: deploy.sh --clean-standby $tag

      # --- Backups and drills
      backup:
        every: 1h
        counts_as: backup
        steps:
          - run: backup.sh backups
            timeout: 20m
      restore-test:
        at: "04:30"
        counts_as: drill
        steps:
          - run: restore.sh scratch latest
            timeout: 25m
      monthly-try:
        at: 1st tue 10:00
        time_zone: America/New_York
        counts_as: drill
        steps:
          - try: standby
      monthly-drill:
        at: 2nd tue 10:00
        time_zone: America/New_York
        counts_as: drill
        steps:
          - approve: Has somebody run rs.stepDown() on the primary, and has the set elected another?
          - http: https://nocturnal.com/api/health
            for: 1m
          - approve: May the drill roll the application back by one release, and forward again?
          - run: deploy.sh --back
          - http: https://nocturnal.com/api/health
            for: 1m
            on_failure: ask
          - run: deploy.sh --forward
            on_failure: ask
      quarterly-drill:
        at: 3rd tue of jan,apr,jul,oct 10:00
        time_zone: America/New_York
        counts_as: drill
        steps:
          - approve: May the drill move the service to us-west-2 for an hour?
          - switchover: us-west-2
          - wait: 1h
          - switchover: us-east-1
            on_failure: ask
          - approve: Has somebody armed the latch again, with noctuactl dns prepare nocturnal?
      yearly-drill:
        at: 4th tue of jun 10:00
        time_zone: America/New_York
        counts_as: drill
        steps:
          - approve: May the drill fail over to us-west-2 for a working day?
          - failover: us-west-2
          - wait: 8h
          - switchover: us-east-1
            on_failure: ask
          - approve: Has somebody armed the latch again, with noctuactl dns prepare nocturnal?

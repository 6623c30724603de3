# The platform's background work. Apply this file in each serving region, with that region's REGION. The pods run in
# both regions, but noctua-hold starts their commands only where the lease is: docs/topics/workers.md.
apiVersion: apps/v1
kind: Deployment
metadata: {name: scheduler}
spec:
  replicas: 1
  strategy: {type: Recreate} # the lease allows one region, not one pod
  selector:
    matchLabels: {app: scheduler}
  template:
    metadata:
      labels: {app: scheduler}
    spec:
      securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
      volumes: [{name: noctua, emptyDir: {}}]
      initContainers:
        - name: noctua
          image: registry.nocturnal.com/noctua:latest
          imagePullPolicy: IfNotPresent
          command: [cp, /usr/bin/noctua-hold, /noctua/]
          volumeMounts: [{name: noctua, mountPath: /noctua}]
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
      containers:
        - name: scheduler
          image: registry.nocturnal.com/app:v41
          command:
            - /noctua/noctua-hold
            - nocturnal
            - --region=REGION
            - --node=n1.nocturnal.com
            - --node=n2.nocturnal.com
            - --node=n3.nocturnal.com
            - --
          args: [nocturnal, scheduler]
          volumeMounts: [{name: noctua, mountPath: /noctua, readOnly: true}]
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: invoices}
spec:
  schedule: "0 3 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      template:
        spec:
          # A job that got no lease, or was stopped, exits with 75 and is tried again. In the standby it exits with 0,
          # so a job that is due during a move may not run at all. The next one must make up for it.
          restartPolicy: Never
          securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
          volumes: [{name: noctua, emptyDir: {}}]
          initContainers:
            - name: noctua
              image: registry.nocturnal.com/noctua:latest
              imagePullPolicy: IfNotPresent
              command: [cp, /usr/bin/noctua-hold, /noctua/]
              volumeMounts: [{name: noctua, mountPath: /noctua}]
              securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          containers:
            - name: invoices
              image: registry.nocturnal.com/app:v41
              command:
                - /noctua/noctua-hold
                - nocturnal
                - --once
                - --region=REGION
                - --node=n1.nocturnal.com
                - --node=n2.nocturnal.com
                - --node=n3.nocturnal.com
                - --
              args: [nocturnal, send-invoices]
              volumeMounts: [{name: noctua, mountPath: /noctua, readOnly: true}]
              securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}

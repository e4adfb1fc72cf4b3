# Values that are empty and needed make helm fail with a message that names them.

# A trial sells at example fares, and the sandbox pretends its card payments. It needs neither `proxies` nor TLS to its stores, and makes
# no backups by itself. Never give one a public address.
trial: false

image:
  registry: hexcab
  tag: "" # the chart's appVersion if empty
  pullPolicy: IfNotPresent

# Stores, which run outside of this chart.
postgres:
  address: "" # host:port of a server with the databases trip, pricing, payment and notification (and sandbox, identity)
  user: hexcab
  passwordSecret: { name: "", key: password }
  # The server's certificate is verified. If its authority is not public, name it as a file of certificatesSecret.
  caFile: "" # /certificates/postgres.pem
  parameters: "" # of the URL, such as "?sslmode=disable" behind a local proxy that encrypts
kafka:
  brokers: "" # host:port, several separated by commas
  replicas: 3 # copies of each partition, for new topics
  securityProtocol: "" # if empty, ssl, or sasl_ssl with a username; plaintext and sasl_plaintext are not encrypted
  saslMechanism: SCRAM-SHA-512 # or SCRAM-SHA-256, PLAIN
  username: ""
  passwordSecret: { name: "", key: password }
  # Files of certificatesSecret, such as /certificates/kafka.pem: the authority of the brokers' certificates, if it is not public, and
  # hexcab's own certificate and key, if the brokers require them.
  caFile: ""
  certificateFile: ""
  keyFile: ""
store:
  nodes: "" # of ScyllaDB or Cassandra, host:port, several separated by commas; if empty, location has one replica
  # Needs three nodes in each data centre, and three racks if ScyllaDB has rf_rack_valid_keyspaces or enforce_rack_list. Lower the factor
  # for fewer (docs/operate/databases.md).
  replication: "{'class': 'NetworkTopologyStrategy', 'replication_factor': 3}"
  layout: cells # or log, for more than 5,000 cars in a cell (docs/operate/databases.md)
  user: "" # if empty, location connects without authentication
  passwordSecret: { name: "", key: password }
  tls: "" # verify-ca, verify-full or off; if empty, verify-ca, which needs caFile
  # Files of certificatesSecret, such as /certificates/ca.pem. The last two are for a store that requires client certificates.
  caFile: ""
  certificateFile: ""
  keyFile: ""
  # Without nodes, location keeps the tracks of the last day in a volume that the chart claims: about 1 MB for each car. With the size
  # 0 they are lost with its pod, and metered rides in progress get an estimated distance.
  volume: { size: 8Gi, storageClassName: "" }

# A secret with certificates for connections to stores. Its files are mounted in /certificates.
certificatesSecret: ""

# A secret with these files: user-public.pem, quote-private.pem, quote-public.pem, service-token, processor-key, webhook-secret,
# notification-secret.
# With processorUrl also NAME-processor-key and NAME-webhook-secret for each named cell.
# For signIn.sender also user-private.pem, identity-secret, sender-secret. `hexcab cluster keys --dir DIR` makes them. Each service can
# read only the files that it needs.
keysSecret: ""

# Whether a service accepts connections only from its callers, and from pods with the label hexcab/operator-tool=true. Turn it off if
# policies of your own do that.
networkPolicy: true

# Whether services and cells call each other with TLS (docs/operate/trust.md). Turn it off only if a service mesh verifies these calls.
serviceTls: true

# Sign-in of riders and drivers by phone. Without a sender the service identity does not run, and apps get their tokens elsewhere.
signIn:
  sender: "" # http, smtp, webhook, or log, which sends nothing: `hexcab codes` shows the codes
  url: "" # for webhook: receives the codes, in requests that are signed with sender-secret; for http: the provider
  body: "" # for http: the fields of a request, as in docs/operate/messaging.md
  format: json # for http: json, form or query
  headers: false # for http: whether keysSecret has the file sender-headers
  to: "" # for smtp: '{phone_digits}@sms.example'

# How operators sign in beside their password (docs/operate/sign-in.md).
passkeys:
  domain: localhost # rides.example
  origins: [] # https://office.rides.example; if empty, https:// and the domain
singleSignOn:
  issuer: "" # https://accounts.example; if empty, there is none
  clientId: ""
  clientSecret: false # whether keysSecret has the file single-sign-on-secret
  redirectUrl: "" # https://ops.example/v1/operator/sign-in/single-sign-on/callback
  label: Single sign-on
  domain: "" # everybody with an address of this domain is an operator; if empty, operators are invited
  domainRole: "" # their role, such as viewer; `domain` needs this or roleClaim
  roleClaim: "" # the claim of the provider's token that names an operator's role

# The server for e-mail to operators, for signIn.sender=smtp (docs/operate/messaging.md), and for receipts (notification.publicUrl).
mail:
  url: "" # smtp://mail.example:587
  user: "" # its password is the file mail-password in keysSecret
  caFile: "" # the authority of the server's certificate, if it is not public: a file of certificatesSecret
  from: "" # hexcab <no-reply@example.com>
  operatorLink: "" # https://ops.example/v1/operator/link

# Messages to riders and drivers, push notifications and webhooks (docs/operate/messaging.md). They need the database notification, and the
# file notification-secret in keysSecret.
notification:
  enabled: "" # true or false; if empty, new installations have it, and an upgrade changes nothing
  contact: "" # how push services can reach you: mailto:ops@example.com
  language: "" # of text messages and e-mails to users who have chosen none; if empty, it follows the city's country
  publicUrl: "" # https://rides.example, where riders reach the gateway; receipts are sent by e-mail if it and mail.url are set
  # Text messages to riders whose devices cannot be reached. They need signIn.sender, because identity knows the numbers.
  sms:
    sender: log # http, smtp or webhook; log sends none
    url: "" # for http and webhook, whose requests are signed with sender-secret
    body: "" # for http: the fields of a request, as in docs/operate/messaging.md
    format: json # for http: json, form or query
    headers: false # for http: whether keysSecret has the file sms-headers
    to: "" # for smtp: '{phone_digits}@sms.example'
  # Masked calls between riders and drivers. They need signIn.sender, too.
  calls:
    url: "" # https://api.twilio.com/2010-04-01/Accounts/ACCOUNT_SID/Calls.json; if empty, no call is masked
    from: "" # your number at the provider, which both sides see: "+14155550199"
    headers: false # whether keysSecret has the file calls-headers, with the line Authorization: Basic …
    timeoutMs: 3000

# Backups of the databases, the keys and the folders of the cities (docs/operate/backup.md).
backup:
  claim: "" # a PersistentVolumeClaim for them; if empty, the chart claims `volume` for each cell, and keeps it when it is uninstalled
  volume: { size: 20Gi, storageClassName: "" } # 0 if you archive PostgreSQL's log yourself
  schedule: "15 * * * *" # every hour
  keepDays: 14
  deadlineSeconds: 21600 # after which a backup that hangs is ended; no other backup begins while one runs

# The proxies before the gateway that append their caller's address to X-Forwarded-For: 1 for an ingress, 2 with a CDN before it.
# With too few, all riders share the limits of one address, such as 50 sign-in codes an hour. With too many, clients choose theirs.
# No default fits all, so it is required.
proxies: ""

# The time after which Kubernetes ends a hook that migrates tables. Give Helm as long: helm upgrade --timeout 1h.
migrationDeadlineSeconds: 3600

# Volumes for the console (docs/fleet/console.md): PersistentVolumeClaims that you create. All replicas of the gateway mount them, so their
# access mode is ReadWriteMany if the replicas run on several nodes.
recording:
  claim: "" # for replays of the live map; if empty, nothing is recorded
  maxDays: 7
  maxMb: 2000 # for each city
learning:
  memory: 1Gi # the limit of the container in which cities learn; `hexcab city import` prints what a map needs
dryRun:
  claim: "" # with recorded days and streets, to try changed rules on; if empty, that is not possible
  memory: 1Gi # the limit of the gateway's pods, in which the simulations run

otlpEndpoint: "" # https://collector.example:4317, whose certificate is verified; http:// is not encrypted
log: info

city: sf # the id of the city, if cities.list is empty
cities:
  # A PersistentVolumeClaim with the folder of each city (docs/operate/cities.md), named by its id; if empty, the city is a built-in one,
  # which takes orders only in a trial.
  claim: ""
  # Several cities (docs/operate/kubernetes.md). Those with the same cell share services and databases. At least one has no cell.
  # A city that is added at the end restarts no pod.
  #   - { id: sf }
  #   - { id: berlin, cell: europe }
  list: []
# Values of this file that differ for a cell. Each cell needs a PostgreSQL server of its own. The cell without a name is `default` here.
#   europe: { postgres: { address: pg-europe.example:5432 }, services: { gateway: { replicas: 4 } } }
cells: {}

# The payment processor (docs/operate/stripe.md). If empty, riders pay in the car, and a trial has the sandbox.
processorUrl: "" # https://api.stripe.com
# Where riders' browsers reach the sandbox's pages: kubectl port-forward service/hexcab-sandbox 7080:7000
sandboxUrl: http://127.0.0.1:7080

# The account that pays drivers by SEPA (docs/fleet/payouts.md).
payouts:
  debtorName: ""
  debtorIban: ""
  debtorBic: ""
  debtorStreet: ""
  debtorPostcode: ""
  debtorTown: ""
  debtorCountry: "" # such as DE

# Settings of each service beside those that all have (templates/services.yaml). `keys` are files of keysSecret, in /keys; values of
# `env` are templates, and so are those of `optionalEnv`, which are left out if they are empty. `volumes` are claims by their path, with
# variables that are set only if there is a claim.
defaults:
  replicas: 2
  autoscale: { max: 0, cpu: 70 } # autoscaling is off unless the maximum is above `replicas`
  # Time between the removal of a pod from its Service and SIGTERM. It must last until no node sends it new connections.
  preStopSeconds: 5
  # Age at which a server ends a gRPC connection, after its open calls. Clients connect again, which spreads them over all replicas.
  maxConnectionAgeSeconds: 300
  resources:
    requests: { cpu: 100m, memory: 64Mi }
    limits: { memory: 192Mi }

services:
  location:
    # Replicas share positions through the store. Without one, each would know only some of the drivers, so there is one replica,
    # whatever `replicas` and `autoscale` say.
    single: "{{ empty .Values.store.nodes }}"
    autoscale: { max: 6, cpu: 70 }
    resources: { limits: { memory: 512Mi } } # grows with the drivers (docs/operate/sizing.md)
    store: true
    migrates: "{{ not (empty .Values.store.nodes) }}"
    env:
      HEXCAB_CITIES: '["{{ include "hexcab.city" . }}"]'
      HEXCAB_STORE__MAKE_TABLES: "false"
  trip:
    autoscale: { max: 6, cpu: 70 }
    database: trip
    keys: [quote-public.pem]
    migrates: "true"
    env:
      HEXCAB_CITIES: '["{{ include "hexcab.city" . }}"]'
      HEXCAB_QUOTE_PUBLIC_KEY_FILE: /keys/quote-public.pem
  pricing:
    resources: { limits: { memory: 512Mi } } # grows with the cities' streets (docs/operate/sizing.md)
    database: pricing
    keys: [quote-private.pem]
    migrates: "true"
    env:
      HEXCAB_CITIES: '["{{ include "hexcab.city" . }}"]'
      HEXCAB_QUOTE_PRIVATE_KEY_FILE: /keys/quote-private.pem
      HEXCAB_TRIAL: "{{ .Values.trial }}"
  payment:
    database: payment
    keys:
      - '{{ if include "hexcab.takesCards" . }}processor-key{{ end }}'
      - '{{ if include "hexcab.takesCards" . }}webhook-secret{{ end }}'
    migrates: "true"
    webhook: true
    env:
      HEXCAB_PROCESSOR__URL: '{{ if include "hexcab.sandbox" . }}http://{{ include "hexcab.name" . }}-sandbox:7000{{ else }}{{ include "hexcab.processorUrl" . }}{{ end }}'
      # Stripe's own libraries wait 80 s, which is longer than Stripe works on any request. A shorter limit leaves payments in doubt
      # that Stripe completes. The lease must be longer than the timeout.
      HEXCAB_PROCESSOR__TIMEOUT_MS: '{{ if include "hexcab.sandbox" . }}2000{{ else }}80000{{ end }}'
      HEXCAB_LEASE_S: '{{ if include "hexcab.sandbox" . }}60{{ else }}120{{ end }}'
      HEXCAB_TRIAL: "{{ .Values.trial }}"
      HEXCAB_WEBHOOK__LISTEN: 0.0.0.0:7001
      # For receipts and invoices.
      HEXCAB_CITIES: '["{{ include "hexcab.city" . }}"]'
      HEXCAB_PEERS__TRIP: '{{ include "hexcab.scheme" . }}://{{ include "hexcab.name" . }}-trip:7000'
      HEXCAB_PEERS__PRICING: '{{ include "hexcab.scheme" . }}://{{ include "hexcab.name" . }}-pricing:7000'
      HEXCAB_PEERS__LOCATION: '{{ include "hexcab.scheme" . }}://{{ include "hexcab.name" . }}-location:7000'
      HEXCAB_PEERS__IDENTITY: '{{ if .Values.signIn.sender }}{{ include "hexcab.scheme" . }}://{{ include "hexcab.release" . }}-identity:7000{{ end }}'
      HEXCAB_PEERS_TOKEN_FILE: /credentials/credential
      HEXCAB_PAYOUTS__DEBTOR_NAME: '{{ .Values.payouts.debtorName }}'
      HEXCAB_PAYOUTS__DEBTOR_IBAN: '{{ .Values.payouts.debtorIban }}'
      HEXCAB_PAYOUTS__DEBTOR_BIC: '{{ .Values.payouts.debtorBic }}'
      HEXCAB_PAYOUTS__DEBTOR_STREET: '{{ .Values.payouts.debtorStreet }}'
      HEXCAB_PAYOUTS__DEBTOR_POSTCODE: '{{ .Values.payouts.debtorPostcode }}'
      HEXCAB_PAYOUTS__DEBTOR_TOWN: '{{ .Values.payouts.debtorTown }}'
      HEXCAB_PAYOUTS__DEBTOR_COUNTRY: '{{ .Values.payouts.debtorCountry }}'
    optionalEnv:
      HEXCAB_PROCESSOR__API_KEY_FILE: '{{ if include "hexcab.takesCards" . }}/keys/processor-key{{ end }}'
      HEXCAB_WEBHOOK__SECRETS_FILE: '{{ if include "hexcab.takesCards" . }}/keys/webhook-secret{{ end }}'
      HEXCAB_PROCESSOR__PAYMENT_METHOD: "{{ if .Values.trial }}pm_card_visa{{ end }}"
  # Kafka's consumer group assigns each city to one replica. With one city the other replica is a standby, which forwards requests
  # about that city.
  dispatch:
    resources: { limits: { memory: 1Gi } } # grows with the cities' streets (docs/operate/sizing.md)
    headless: true # the Service's name resolves to the addresses of all replicas
    env:
      HEXCAB_CITIES: '["{{ include "hexcab.city" . }}"]'
      HEXCAB_PEERS__TRIP: '{{ include "hexcab.scheme" . }}://{{ include "hexcab.name" . }}-trip:7000'
      HEXCAB_PEERS__LOCATION: '{{ include "hexcab.scheme" . }}://{{ include "hexcab.name" . }}-location:7000'
      HEXCAB_PEERS__DISPATCH: '{{ include "hexcab.scheme" . }}://{{ include "hexcab.name" . }}-dispatch:7000'
      HEXCAB_PEERS_TOKEN_FILE: /credentials/credential
  identity:
    runs: "{{ not (empty .Values.signIn.sender) }}"
    database: identity
    keys:
      - user-private.pem
      - identity-secret
      - sender-secret
      - "{{ if .Values.signIn.headers }}sender-headers{{ end }}"
      - "{{ if .Values.mail.user }}mail-password{{ end }}"
      - "{{ if .Values.singleSignOn.clientSecret }}single-sign-on-secret{{ end }}"
    migrates: "{{ not (empty .Values.signIn.sender) }}"
    env:
      HEXCAB_USER_PRIVATE_KEY_FILE: /keys/user-private.pem
      HEXCAB_SECRET_FILE: /keys/identity-secret
      HEXCAB_SENDER__KIND: '{{ .Values.signIn.sender }}'
      HEXCAB_SENDER__URL: '{{ .Values.signIn.url }}'
      HEXCAB_SENDER__SECRET_FILE: /keys/sender-secret
      HEXCAB_SENDER__BODY: "{{ .Values.signIn.body }}"
      HEXCAB_SENDER__FORMAT: "{{ .Values.signIn.format }}"
      HEXCAB_SENDER__HEADERS_FILE: "{{ if .Values.signIn.headers }}/keys/sender-headers{{ else }}/dev/null{{ end }}"
      HEXCAB_SENDER__TO: "{{ .Values.signIn.to }}"
      HEXCAB_PASSKEYS__DOMAIN: "{{ .Values.passkeys.domain }}"
      HEXCAB_PASSKEYS__ORIGINS: "{{ toJson .Values.passkeys.origins }}"
      HEXCAB_SINGLE_SIGN_ON__ISSUER: "{{ .Values.singleSignOn.issuer }}"
      HEXCAB_SINGLE_SIGN_ON__CLIENT_ID: "{{ .Values.singleSignOn.clientId }}"
      HEXCAB_SINGLE_SIGN_ON__CLIENT_SECRET_FILE: "{{ if .Values.singleSignOn.clientSecret }}/keys/single-sign-on-secret{{ else }}/dev/null{{ end }}"
      HEXCAB_SINGLE_SIGN_ON__REDIRECT_URL: "{{ .Values.singleSignOn.redirectUrl }}"
      HEXCAB_SINGLE_SIGN_ON__LABEL: "{{ .Values.singleSignOn.label }}"
      HEXCAB_SINGLE_SIGN_ON__DOMAIN: "{{ .Values.singleSignOn.domain }}"
      HEXCAB_MAIL__URL: "{{ .Values.mail.url }}"
      HEXCAB_MAIL__USER: "{{ .Values.mail.user }}"
      HEXCAB_MAIL__PASSWORD_FILE: "{{ if .Values.mail.user }}/keys/mail-password{{ else }}/dev/null{{ end }}"
      HEXCAB_MAIL__FROM: "{{ .Values.mail.from }}"
      HEXCAB_MAIL__OPERATOR_LINK: "{{ .Values.mail.operatorLink }}"
    optionalEnv:
      HEXCAB_SINGLE_SIGN_ON__DOMAIN_ROLE: "{{ .Values.singleSignOn.domainRole }}"
      HEXCAB_SINGLE_SIGN_ON__ROLE_CLAIM: "{{ .Values.singleSignOn.roleClaim }}"
      HEXCAB_MAIL__CA_FILE: "{{ .Values.mail.caFile }}"
  notification:
    runs: '{{ include "hexcab.notification" . }}'
    database: notification
    keys:
      - notification-secret
      - '{{ if eq .Values.notification.sms.sender "webhook" }}sender-secret{{ end }}'
      - "{{ if .Values.notification.sms.headers }}sms-headers{{ end }}"
      - "{{ if .Values.notification.calls.headers }}calls-headers{{ end }}"
      - "{{ if .Values.mail.user }}mail-password{{ end }}"
    migrates: '{{ include "hexcab.notification" . }}'
    env:
      HEXCAB_SECRET_FILE: /keys/notification-secret
      HEXCAB_PUSH__CONTACT: '{{ .Values.notification.contact }}'
      HEXCAB_CITIES: '["{{ include "hexcab.city" . }}"]'
      HEXCAB_LANGUAGE: "{{ .Values.notification.language }}"
      HEXCAB_PUBLIC_URL: '{{ with .Values.notification.publicUrl }}{{ if $.Cell.name }}{{ trimSuffix "/" . }}/cells/{{ $.Cell.name }}{{ else }}{{ . }}{{ end }}{{ end }}'
      HEXCAB_PEERS__IDENTITY: '{{ if .Values.signIn.sender }}{{ include "hexcab.scheme" . }}://{{ include "hexcab.release" . }}-identity:7000{{ end }}'
      HEXCAB_PEERS__PAYMENT: '{{ include "hexcab.scheme" . }}://{{ include "hexcab.name" . }}-payment:7000'
      HEXCAB_PEERS__TRIP: '{{ include "hexcab.scheme" . }}://{{ include "hexcab.name" . }}-trip:7000'
      HEXCAB_PEERS__LOCATION: '{{ include "hexcab.scheme" . }}://{{ include "hexcab.name" . }}-location:7000'
      HEXCAB_PEERS_TOKEN_FILE: /credentials/credential
      HEXCAB_SMS__KIND: "{{ .Values.notification.sms.sender }}"
      HEXCAB_SMS__URL: "{{ .Values.notification.sms.url }}"
      HEXCAB_SMS__SECRET_FILE: '{{ if eq .Values.notification.sms.sender "webhook" }}/keys/sender-secret{{ else }}/dev/null{{ end }}'
      HEXCAB_SMS__BODY: "{{ .Values.notification.sms.body }}"
      HEXCAB_SMS__FORMAT: "{{ .Values.notification.sms.format }}"
      HEXCAB_SMS__HEADERS_FILE: "{{ if .Values.notification.sms.headers }}/keys/sms-headers{{ else }}/dev/null{{ end }}"
      HEXCAB_SMS__TO: "{{ .Values.notification.sms.to }}"
      HEXCAB_CALLS__URL: "{{ .Values.notification.calls.url }}"
      # Helm reads +14155550199 without quotes as a number.
      HEXCAB_CALLS__FROM: '{{ with .Values.notification.calls.from }}{{ if kindIs "string" . }}{{ . }}{{ else }}+{{ int64 . }}{{ end }}{{ end }}'
      HEXCAB_CALLS__HEADERS_FILE: "{{ if .Values.notification.calls.headers }}/keys/calls-headers{{ else }}/dev/null{{ end }}"
      HEXCAB_CALLS__TIMEOUT_MS: "{{ int64 .Values.notification.calls.timeoutMs }}"
      HEXCAB_MAIL__URL: '{{ if or .Values.notification.publicUrl (eq .Values.notification.sms.sender "smtp") }}{{ .Values.mail.url }}{{ end }}'
      HEXCAB_MAIL__USER: "{{ .Values.mail.user }}"
      HEXCAB_MAIL__PASSWORD_FILE: "{{ if .Values.mail.user }}/keys/mail-password{{ else }}/dev/null{{ end }}"
      HEXCAB_MAIL__FROM: "{{ .Values.mail.from }}"
    optionalEnv:
      HEXCAB_MAIL__CA_FILE: "{{ .Values.mail.caFile }}"
  gateway:
    autoscale: { max: 8, cpu: 60 }
    resources: { limits: { memory: 1Gi } } # grows with the open sessions and the cities (docs/operate/sizing.md)
    keys: [user-public.pem]
    open: true # for users, who authenticate with their own tokens instead of a service's credential
    volumes:
      /recording:
        claim: "{{ .Values.recording.claim }}"
        env:
          HEXCAB_RECORDING__DIR: /recording
          HEXCAB_RECORDING__MAX_DAYS: "{{ int64 .Values.recording.maxDays }}"
          HEXCAB_RECORDING__MAX_MB: "{{ int64 .Values.recording.maxMb }}"
      /days:
        claim: "{{ .Values.dryRun.claim }}"
        env:
          HEXCAB_DRY_RUN__DATA: '["/days"]'
          HEXCAB_DRY_RUN__PROGRAM: /tmp/hexcab
    # An init container copies the program `hexcab` to /tmp.
    program: "{{ .Values.dryRun.claim }}"
    env:
      HEXCAB_CITIES: '["{{ first .Cell.cities }}"]'
      HEXCAB_CELL__NAME: "{{ .Cell.name }}"
      HEXCAB_CELL__DIRECTORY: /cells/cells.json
      HEXCAB_CELL__KEY_FILE: /credentials/cell-key
      HEXCAB_TRIAL: "{{ .Values.trial }}"
      HEXCAB_TAKES_CARDS: '{{ default "false" (include "hexcab.takesCards" .) }}'
      # A Service chooses a replica for each connection, not for each call.
      HEXCAB_PEERS_CONNECTIONS: "8"
      HEXCAB_WEB__CITIES: '["{{ include "hexcab.city" . }}"]'
      HEXCAB_HTTP__LISTEN: 0.0.0.0:8080
      HEXCAB_HTTP__PROXIES: "{{ int64 .Values.proxies }}"
      # For this time after SIGTERM each answer closes its connection, so that clients reconnect to other replicas.
      HEXCAB_HTTP__LEAVE_MS: "5000"
      HEXCAB_AUTH__PUBLIC_KEY_FILE: /keys/user-public.pem
      HEXCAB_PEERS__TRIP: '{{ include "hexcab.scheme" . }}://{{ include "hexcab.name" . }}-trip:7000'
      HEXCAB_PEERS__PRICING: '{{ include "hexcab.scheme" . }}://{{ include "hexcab.name" . }}-pricing:7000'
      HEXCAB_PEERS__LOCATION: '{{ include "hexcab.scheme" . }}://{{ include "hexcab.name" . }}-location:7000'
      HEXCAB_PEERS__DISPATCH: '{{ include "hexcab.scheme" . }}://{{ include "hexcab.name" . }}-dispatch:7000'
      HEXCAB_PEERS__PAYMENT: '{{ include "hexcab.scheme" . }}://{{ include "hexcab.name" . }}-payment:7000'
      HEXCAB_PEERS__IDENTITY: '{{ if .Values.signIn.sender }}{{ include "hexcab.scheme" . }}://{{ include "hexcab.release" . }}-identity:7000{{ end }}'
      HEXCAB_PEERS__NOTIFICATION: '{{ if eq (include "hexcab.notification" .) "true" }}{{ include "hexcab.scheme" . }}://{{ include "hexcab.name" . }}-notification:7000{{ end }}'
      HEXCAB_PEERS_TOKEN_FILE: /credentials/credential

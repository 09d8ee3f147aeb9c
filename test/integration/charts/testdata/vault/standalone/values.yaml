# The default mode, with the volumes and the UI's Service that a single server may want.
server:
  dataStorage:
    size: 1Gi
    storageClass: fast
  auditStorage:
    enabled: true
ui:
  enabled: true

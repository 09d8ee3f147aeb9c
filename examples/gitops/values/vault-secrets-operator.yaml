recommended: true
configResources:
  enabled: true

server:
  dev:
    enabled: true
    devRootToken: tutorial

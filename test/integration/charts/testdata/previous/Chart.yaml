# Stands in for HashiCorp's chart in upgrade tests. It is written for them, and renders only what an upgrade meets:
# that chart's object names, selectors, immutable fields, pod settings and default images.
apiVersion: v2
name: vault
version: 0.30.1

---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  name: vaultconnections.secrets.hashicorp.com
spec:
  group: secrets.hashicorp.com
  names:
    categories:
    - vault
    kind: VaultConnection
    listKind: VaultConnectionList
    plural: vaultconnections
    shortNames:
    - vc
    singular: vaultconnection
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.status
      name: Status
      type: string
    - jsonPath: .spec.address
      name: Address
      type: string
    - jsonPath: .status.serverVersion
      name: Version
      priority: 1
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].message
      name: Message
      priority: 1
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1beta1
    schema:
      openAPIV3Schema:
        description: |-
          VaultConnection defines how to reach a server. VaultAuths can use the VaultConnection if they are in the same namespace,
          or in a namespace listed in allowedNamespaces.
        properties:
          apiVersion:
            description: |-
              APIVersion defines the versioned schema of this representation of an object.
              Servers should convert recognized schemas to the latest internal value, and
              may reject unrecognized values.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#resources
            type: string
          kind:
            description: |-
              Kind is a string value representing the REST resource this object represents.
              Servers may infer this from the endpoint the client submits requests to.
              Cannot be updated.
              In CamelCase.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#types-kinds
            type: string
          metadata:
            type: object
          spec:
            description: VaultConnectionSpec specifies the address of a server and
              its TLS settings.
            properties:
              address:
                description: 'Address of the server: http://HOST:PORT or https://HOST:PORT.'
                maxLength: 512
                pattern: ^https?://[^\s?#@]+$
                type: string
              allowedNamespaces:
                description: |-
                  AllowedNamespaces lists the Kubernetes namespaces whose VaultAuths may use this VaultConnection; "*" allows all. Those
                  VaultAuths refer to it as NAMESPACE/NAME. The VaultConnection's own namespace and the operator's namespace are always
                  allowed. If this VaultConnection is named default and is in the operator's namespace, an empty list allows all namespaces.
                items:
                  type: string
                maxItems: 256
                type: array
              caCertPath:
                description: |-
                  CACertPath is not supported, and the status reports an error if it is set. This operator does not read files from paths
                  given in a resource. Store the certificates in a Secret and set caCertSecretRef instead.
                maxLength: 4096
                type: string
              caCertSecretRef:
                description: |-
                  CACertSecretRef names a Secret in this namespace. The Secret's ca.crt key must contain the CA certificates to trust, in
                  PEM.
                maxLength: 253
                type: string
              headers:
                additionalProperties:
                  type: string
                description: Headers are sent with every request. X-Vault-Token and
                  X-Vault-Namespace cannot be set here.
                maxProperties: 32
                type: object
              skipTLSVerify:
                description: |-
                  SkipTLSVerify turns off verification of the server's certificate. Use this field only for tests. It has no effect on http
                  addresses.
                type: boolean
              timeout:
                description: 'Timeout of each request, at least 100ms. Values above
                  1m are capped at 1m. Default: 10s.'
                pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                type: string
              tlsServerName:
                description: TLSServerName is the name to expect in the server's certificate,
                  if that name differs from the host in address.
                maxLength: 253
                type: string
            required:
            - address
            type: object
          status:
            default:
              observedGeneration: -1
            description: VaultConnectionStatus reports whether the server is reachable.
            properties:
              conditions:
                description: Conditions contains the Ready condition. Its message
                  describes any problem and how to fix it.
                items:
                  description: Condition contains details for one aspect of the current
                    state of this API Resource.
                  properties:
                    lastTransitionTime:
                      description: |-
                        lastTransitionTime is the last time the condition transitioned from one status to another.
                        This should be when the underlying condition changed.  If that is not known, then using the time when the API field changed is acceptable.
                      format: date-time
                      type: string
                    message:
                      description: |-
                        message is a human readable message indicating details about the transition.
                        This may be an empty string.
                      maxLength: 32768
                      type: string
                    observedGeneration:
                      description: |-
                        observedGeneration represents the .metadata.generation that the condition was set based upon.
                        For instance, if .metadata.generation is currently 12, but the .status.conditions[x].observedGeneration is 9, the condition is out of date
                        with respect to the current state of the instance.
                      format: int64
                      minimum: 0
                      type: integer
                    reason:
                      description: |-
                        reason contains a programmatic identifier indicating the reason for the condition's last transition.
                        Producers of specific condition types may define expected values and meanings for this field,
                        and whether the values are considered a guaranteed API.
                        The value should be a CamelCase string.
                        This field may not be empty.
                      maxLength: 1024
                      minLength: 1
                      pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                      type: string
                    status:
                      description: status of the condition, one of True, False, Unknown.
                      enum:
                      - "True"
                      - "False"
                      - Unknown
                      type: string
                    type:
                      description: type of condition in CamelCase or in foo.example.com/CamelCase.
                      maxLength: 316
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$
                      type: string
                  required:
                  - lastTransitionTime
                  - message
                  - reason
                  - status
                  - type
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
              observedGeneration:
                description: |-
                  ObservedGeneration is the generation of the spec that this status describes. It is -1 until the operator has seen the
                  resource. Without this default, a new resource would have no status, and Flux and Helm 4 would treat it as ready.
                format: int64
                type: integer
              serverVersion:
                description: ServerVersion is the version that the server reports.
                type: string
              status:
                description: 'Status is the reason of the Ready condition: Valid,
                  or one word that names the problem.'
                type: string
            type: object
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources:
      status: {}

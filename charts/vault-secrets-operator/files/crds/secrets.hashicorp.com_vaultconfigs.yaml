---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  name: vaultconfigs.secrets.hashicorp.com
spec:
  group: secrets.hashicorp.com
  names:
    categories:
    - vault
    kind: VaultConfig
    listKind: VaultConfigList
    plural: vaultconfigs
    shortNames:
    - vconf
    singular: vaultconfig
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.status
      name: Status
      type: string
    - jsonPath: .status.claim.path
      name: Path
      type: string
    - jsonPath: .status.lastSyncTime
      name: Last sync
      type: date
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    - jsonPath: .status.conditions[?(@.type=="Ready")].message
      name: Message
      priority: 1
      type: string
    name: v1beta1
    schema:
      openAPIV3Schema:
        description: VaultConfig manages one path on the server, such as a mount,
          an auth method's configuration or a PKI role.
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
            description: VaultConfigSpec describes one API path on the server. The
              path must support both writes and reads.
            properties:
              adopt:
                description: |-
                  Adopt lets this resource take over a path that already exists on the server. If the path exists and adopt is false, the
                  status is AlreadyExists and nothing is written.
                type: boolean
              data:
                description: Data contains the parameters to write, named as in the
                  server's API.
                type: object
                x-kubernetes-preserve-unknown-fields: true
              deletionPolicy:
                description: |-
                  DeletionPolicy specifies whether deleting this resource deletes its path on the server. Default: Delete for policies and
                  roles, Retain for everything else.
                enum:
                - Delete
                - Retain
                type: string
              namespace:
                description: |-
                  Namespace on the server (X-Vault-Namespace). It is not a Kubernetes namespace. Default: the namespace set in the
                  VaultAuth. This field cannot be changed.
                maxLength: 512
                type: string
              path:
                description: |-
                  Path is the API path on the server, such as sys/mounts/secret or pki/roles/web. Omit the /v1/ prefix. This field cannot
                  be changed.
                maxLength: 1024
                minLength: 1
                type: string
                x-kubernetes-validations:
                - message: 'path cannot be changed: create another resource instead'
                  rule: self == oldSelf
              refreshAfter:
                description: 'RefreshAfter specifies how often the operator checks
                  the server for changes. The minimum is 1s. Default: 1m.'
                pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                type: string
              secretData:
                description: SecretData lists parameters whose values come from Secrets
                  in this namespace.
                items:
                  description: SecretField is a parameter whose value comes from a
                    Secret.
                  properties:
                    createOnly:
                      description: |-
                        CreateOnly makes the operator send the value only when it creates the path on the server. Use createOnly for a password
                        that the server rotates.
                      type: boolean
                    field:
                      description: Field is the name of the parameter, such as password.
                      maxLength: 253
                      minLength: 1
                      type: string
                    secretKeyRef:
                      description: SecretKeyRef selects a key of a Secret in this
                        namespace.
                      properties:
                        key:
                          maxLength: 253
                          minLength: 1
                          type: string
                        name:
                          maxLength: 253
                          minLength: 1
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                          type: string
                      required:
                      - key
                      - name
                      type: object
                  required:
                  - field
                  - secretKeyRef
                  type: object
                maxItems: 64
                type: array
              vaultAuthRef:
                description: |-
                  VaultAuthRef names a VaultAuth in this namespace. Use NAMESPACE/NAME for a VaultAuth in another namespace; that VaultAuth
                  must allow this namespace. Default: the VaultAuth named "default" in the operator's namespace.
                maxLength: 317
                type: string
            required:
            - path
            type: object
            x-kubernetes-validations:
            - message: 'namespace cannot be changed: create another resource instead'
              rule: 'has(self.__namespace__) ? has(oldSelf.__namespace__) && self.__namespace__
                == oldSelf.__namespace__ : !has(oldSelf.__namespace__)'
          status:
            default:
              observedGeneration: -1
            description: ManagedStatus reports whether the server is in sync with
              the spec of a VaultPolicy, VaultAuthRole or VaultConfig.
            properties:
              applied:
                description: Applied describes the last successful write.
                properties:
                  fields:
                    description: |-
                      Fields lists the fields that were set in the spec at the time of the write. A field that is removed from the spec is reset
                      to its default.
                    items:
                      type: string
                    type: array
                  generation:
                    description: Generation identifies which generation of the spec
                      was written to the server.
                    format: int64
                    type: integer
                  secretVersions:
                    additionalProperties:
                      type: string
                    description: SecretVersions records the UID and resourceVersion
                      of the Secrets that supplied values for the write.
                    type: object
                  serverFields:
                    additionalProperties:
                      type: string
                    description: |-
                      ServerFields tracks fields that the spec omits. It holds a hash of the server's value for each field. No hash is stored
                      for a field that has its default value.
                    type: object
                  writeOnlyFields:
                    description: |-
                      WriteOnlyFields are fields of the spec that the server does not return. The operator cannot detect when these fields
                      change on the server.
                    items:
                      type: string
                    type: array
                required:
                - generation
                type: object
              claim:
                description: |-
                  Claim is the path on the server that this resource manages or wants to manage. The operator logs in for this resource,
                  and sets Claim only if the resulting token is allowed to write to that path.
                properties:
                  accessRule:
                    description: |-
                      AccessRule means that the path is a policy or a role. By default, deleting the resource also deletes the policy or role on
                      the server.
                    type: boolean
                  address:
                    description: Address of the server.
                    type: string
                  authorized:
                    description: |-
                      Authorized means that the operator has checked that the resource's login may write to the path in this namespace.
                      Resources in other Kubernetes namespaces trust only an authorized claim.
                    type: boolean
                  clusterID:
                    description: ClusterID identifies the server, regardless of which
                      address is used to reach it.
                    type: string
                  namespace:
                    description: Namespace on the server.
                    type: string
                  owned:
                    description: |-
                      Owned means that this resource created or adopted the path. The operator sets this field before it first writes to the
                      path.
                    type: boolean
                  path:
                    description: Path is the API path on the server, without the /v1/
                      prefix.
                    type: string
                required:
                - address
                - path
                type: object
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
              lastSyncRequest:
                description: LastSyncRequest is the value that the secrets.hashicorp.com/sync-now
                  annotation had when the operator last acted on it.
                type: string
              lastSyncTime:
                description: |-
                  LastSyncTime is when the server was last known to match the spec. The operator updates this field when it writes to
                  the server, and otherwise every five minutes.
                format: date-time
                type: string
              observedGeneration:
                description: |-
                  ObservedGeneration is the generation of the spec that this status describes. It is -1 until the operator has seen the
                  resource. Without this default, a new resource would have no status, and Flux and Helm 4 would treat it as ready.
                format: int64
                type: integer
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

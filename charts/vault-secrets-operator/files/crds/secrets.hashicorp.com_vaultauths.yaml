---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  name: vaultauths.secrets.hashicorp.com
spec:
  group: secrets.hashicorp.com
  names:
    categories:
    - vault
    kind: VaultAuth
    listKind: VaultAuthList
    plural: vaultauths
    shortNames:
    - va
    singular: vaultauth
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.status
      name: Status
      type: string
    - jsonPath: .spec.method
      name: Method
      type: string
    - jsonPath: .spec.kubernetes.role
      name: Role
      type: string
    - jsonPath: .spec.vaultConnectionRef
      name: Connection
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
        description: VaultAuth defines how other resources log in to a server.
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
            description: |-
              VaultAuthSpec specifies how to log in. If vaultAuthGlobalRef is set, omitted fields are inherited from that
              VaultAuthGlobal.
            properties:
              allowedNamespaces:
                description: |-
                  AllowedNamespaces lists the Kubernetes namespaces whose resources may use this VaultAuth; "*" allows all. Those resources
                  refer to it as NAMESPACE/NAME. The VaultAuth's own namespace and the operator's namespace are always allowed.
                items:
                  type: string
                maxItems: 256
                type: array
              appRole:
                description: AppRole holds the settings for the appRole auth method.
                properties:
                  roleId:
                    description: RoleID is the role ID to log in with.
                    maxLength: 4096
                    type: string
                  secretIDPath:
                    description: |-
                      SecretIDPath is not supported, and the status reports an error if it is set. This operator does not read files from paths
                      given in a resource. Store the secret ID in a Secret and set secretRef instead.
                    maxLength: 4096
                    type: string
                  secretRef:
                    description: |-
                      SecretRef names a Secret that contains the secret ID under the key "id". The Secret must be in the namespace of the resource
                      that uses this VaultAuth. If secretRef is empty, no secret ID is sent.
                    maxLength: 253
                    type: string
                type: object
              aws:
                description: AWS holds the settings for the aws auth method, which
                  this operator does not support.
                properties:
                  headerValue:
                    type: string
                  iamEndpoint:
                    type: string
                  irsaServiceAccount:
                    type: string
                  region:
                    type: string
                  role:
                    type: string
                  secretRef:
                    type: string
                  sessionName:
                    type: string
                  stsEndpoint:
                    type: string
                type: object
              gcp:
                description: GCP holds the settings for the gcp auth method, which
                  this operator does not support.
                properties:
                  clusterName:
                    type: string
                  projectID:
                    type: string
                  region:
                    type: string
                  role:
                    type: string
                  workloadIdentityServiceAccount:
                    type: string
                type: object
              headers:
                additionalProperties:
                  type: string
                description: Headers are sent with every request, in addition to the
                  VaultConnection's headers.
                maxProperties: 32
                type: object
              jwt:
                description: JWT holds the settings for the jwt auth method.
                properties:
                  audiences:
                    description: 'Audiences of the service account token. Default:
                      the audience of the Kubernetes API server.'
                    items:
                      type: string
                    maxItems: 16
                    type: array
                  role:
                    description: Role is the auth method's role to log in with.
                    maxLength: 512
                    type: string
                  secretRef:
                    description: |-
                      SecretRef names a Secret that contains the token under the key jwt. The Secret must be in the namespace of the resource
                      that uses this VaultAuth.
                    maxLength: 253
                    type: string
                  serviceAccount:
                    description: |-
                      ServiceAccount to log in as, in the namespace of the resource that uses this VaultAuth. This field applies only if
                      secretRef is empty. Default: the service account named default.
                    maxLength: 253
                    type: string
                  tokenExpirationSeconds:
                    description: 'TokenExpirationSeconds is the lifetime of the service
                      account token. Default: 600.'
                    format: int64
                    minimum: 600
                    type: integer
                type: object
              kubernetes:
                description: Kubernetes holds the settings for the kubernetes auth
                  method.
                properties:
                  audiences:
                    description: 'Audiences of the token. Default: the audience of
                      the Kubernetes API server.'
                    items:
                      type: string
                    maxItems: 16
                    type: array
                  role:
                    description: Role is the auth method's role to log in with.
                    maxLength: 512
                    type: string
                  serviceAccount:
                    description: |-
                      ServiceAccount to log in as, in the namespace of the resource that uses this VaultAuth. Default: the service account named
                      default.
                    maxLength: 253
                    type: string
                  tokenExpirationSeconds:
                    description: 'TokenExpirationSeconds is the lifetime of the service
                      account token. The token is used for only one login. Default:
                      600.'
                    format: int64
                    minimum: 600
                    type: integer
                type: object
              method:
                description: |-
                  Method is the auth method. Default: the VaultAuthGlobal's defaultAuthMethod, or else kubernetes. The schema accepts aws
                  and gcp, but the operator reports them as MethodNotSupported.
                enum:
                - kubernetes
                - jwt
                - appRole
                - aws
                - gcp
                type: string
              mount:
                description: 'Mount is the path of the auth method on the server.
                  Default: the VaultAuthGlobal''s mount, or else the name of the method.'
                maxLength: 512
                type: string
              namespace:
                description: Namespace on the server (X-Vault-Namespace). It is not
                  a Kubernetes namespace.
                maxLength: 512
                type: string
              params:
                additionalProperties:
                  type: string
                description: Params are additional parameters for the login request.
                maxProperties: 32
                type: object
              storageEncryption:
                description: StorageEncryption is accepted but has no effect, because
                  this operator keeps tokens only in memory.
                properties:
                  keyName:
                    type: string
                  mount:
                    type: string
                type: object
              vaultAuthGlobalRef:
                description: VaultAuthGlobalRef names a VaultAuthGlobal to inherit
                  from.
                properties:
                  allowDefault:
                    description: |-
                      AllowDefault makes the VaultAuth inherit from the VaultAuthGlobal named "default" when the name field is empty.
                      If the namespace field is set, the operator looks for that VaultAuthGlobal only in that namespace. Otherwise the operator
                      looks in the VaultAuth's namespace and then in the operator's namespace. Requires the operator option
                      --global-vault-auth-options=allow-default-globals.
                    type: boolean
                  mergeStrategy:
                    description: MergeStrategy specifies how headers and params are
                      merged.
                    properties:
                      headers:
                        description: 'Headers is the merge strategy for headers: union,
                          replace or none.'
                        enum:
                        - union
                        - replace
                        - none
                        type: string
                      params:
                        description: 'Params is the merge strategy for params: union,
                          replace or none.'
                        enum:
                        - union
                        - replace
                        - none
                        type: string
                    type: object
                  name:
                    description: Name of the VaultAuthGlobal.
                    pattern: ^([a-z0-9.-]{1,253})$
                    type: string
                  namespace:
                    description: |-
                      Namespace of the VaultAuthGlobal. The VaultAuthGlobal must allow the VaultAuth's namespace. Default: the VaultAuth's
                      namespace.
                    pattern: ^([a-z0-9-]{1,63})$
                    type: string
                type: object
              vaultConnectionRef:
                description: |-
                  VaultConnectionRef names a VaultConnection in this namespace. Use NAMESPACE/NAME for a VaultConnection in another
                  namespace; that VaultConnection must allow this VaultAuth's namespace. Default: the VaultAuthGlobal's connection, or
                  else the VaultConnection named "default" in the operator's namespace.
                maxLength: 317
                type: string
            type: object
          status:
            default:
              observedGeneration: -1
            description: VaultAuthStatus reports whether the login works.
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
              status:
                description: 'Status is the reason of the Ready condition: Valid,
                  or one word that names the problem.'
                type: string
            type: object
        type: object
    served: true
    storage: true
    subresources:
      status: {}

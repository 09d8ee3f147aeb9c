---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  name: vaultauthglobals.secrets.hashicorp.com
spec:
  group: secrets.hashicorp.com
  names:
    categories:
    - vault
    kind: VaultAuthGlobal
    listKind: VaultAuthGlobalList
    plural: vaultauthglobals
    shortNames:
    - vag
    singular: vaultauthglobal
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.status
      name: Status
      type: string
    - jsonPath: .spec.defaultAuthMethod
      name: Method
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
        description: VaultAuthGlobal holds settings that many VaultAuths inherit.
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
              VaultAuthGlobalSpec contains the settings that VaultAuths inherit. A VaultAuth's own settings take precedence over
              inherited settings. Within the VaultAuthGlobal, the settings for a specific auth method take precedence over the defaults.
            properties:
              allowedNamespaces:
                description: |-
                  AllowedNamespaces lists the Kubernetes namespaces whose VaultAuths may refer to this VaultAuthGlobal; "*" allows all. The
                  VaultAuthGlobal's own namespace and the operator's namespace are always allowed.
                items:
                  type: string
                maxItems: 256
                type: array
              appRole:
                description: GlobalAppRoleAuth holds the settings that a VaultAuth
                  inherits if its method is appRole.
                properties:
                  headers:
                    additionalProperties:
                      type: string
                    maxProperties: 32
                    type: object
                  mount:
                    description: Mount is the path of the auth method on the server.
                    maxLength: 512
                    type: string
                  namespace:
                    description: Namespace on the server (X-Vault-Namespace). It is
                      not a Kubernetes namespace.
                    maxLength: 512
                    type: string
                  params:
                    additionalProperties:
                      type: string
                    maxProperties: 32
                    type: object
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
                description: AWS is accepted, but this operator does not support the
                  aws auth method.
                properties:
                  headerValue:
                    type: string
                  headers:
                    additionalProperties:
                      type: string
                    maxProperties: 32
                    type: object
                  iamEndpoint:
                    type: string
                  irsaServiceAccount:
                    type: string
                  mount:
                    description: Mount is the path of the auth method on the server.
                    maxLength: 512
                    type: string
                  namespace:
                    description: Namespace on the server (X-Vault-Namespace). It is
                      not a Kubernetes namespace.
                    maxLength: 512
                    type: string
                  params:
                    additionalProperties:
                      type: string
                    maxProperties: 32
                    type: object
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
              defaultAuthMethod:
                description: DefaultAuthMethod applies to VaultAuths that do not set
                  a method.
                enum:
                - kubernetes
                - jwt
                - appRole
                - aws
                - gcp
                type: string
              defaultMount:
                description: DefaultMount is the path of the auth method on the server.
                maxLength: 512
                type: string
              defaultVaultNamespace:
                description: DefaultVaultNamespace is the default namespace on the
                  server (X-Vault-Namespace). It is not a Kubernetes namespace.
                maxLength: 512
                type: string
              gcp:
                description: GCP is accepted, but this operator does not support the
                  gcp auth method.
                properties:
                  clusterName:
                    type: string
                  headers:
                    additionalProperties:
                      type: string
                    maxProperties: 32
                    type: object
                  mount:
                    description: Mount is the path of the auth method on the server.
                    maxLength: 512
                    type: string
                  namespace:
                    description: Namespace on the server (X-Vault-Namespace). It is
                      not a Kubernetes namespace.
                    maxLength: 512
                    type: string
                  params:
                    additionalProperties:
                      type: string
                    maxProperties: 32
                    type: object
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
                description: Headers are sent with requests. A VaultAuth's mergeStrategy
                  determines whether the VaultAuth inherits these headers.
                maxProperties: 32
                type: object
              jwt:
                description: GlobalJWTAuth holds the settings that a VaultAuth inherits
                  if its method is jwt.
                properties:
                  audiences:
                    description: 'Audiences of the service account token. Default:
                      the audience of the Kubernetes API server.'
                    items:
                      type: string
                    maxItems: 16
                    type: array
                  headers:
                    additionalProperties:
                      type: string
                    maxProperties: 32
                    type: object
                  mount:
                    description: Mount is the path of the auth method on the server.
                    maxLength: 512
                    type: string
                  namespace:
                    description: Namespace on the server (X-Vault-Namespace). It is
                      not a Kubernetes namespace.
                    maxLength: 512
                    type: string
                  params:
                    additionalProperties:
                      type: string
                    maxProperties: 32
                    type: object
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
                description: GlobalKubernetesAuth holds the settings that a VaultAuth
                  inherits if its method is kubernetes.
                properties:
                  audiences:
                    description: 'Audiences of the token. Default: the audience of
                      the Kubernetes API server.'
                    items:
                      type: string
                    maxItems: 16
                    type: array
                  headers:
                    additionalProperties:
                      type: string
                    maxProperties: 32
                    type: object
                  mount:
                    description: Mount is the path of the auth method on the server.
                    maxLength: 512
                    type: string
                  namespace:
                    description: Namespace on the server (X-Vault-Namespace). It is
                      not a Kubernetes namespace.
                    maxLength: 512
                    type: string
                  params:
                    additionalProperties:
                      type: string
                    maxProperties: 32
                    type: object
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
              params:
                additionalProperties:
                  type: string
                description: Params are sent with login requests. A VaultAuth's mergeStrategy
                  determines whether the VaultAuth inherits these params.
                maxProperties: 32
                type: object
              vaultConnectionRef:
                description: |-
                  VaultConnectionRef names a VaultConnection in this namespace. Use NAMESPACE/NAME for a VaultConnection in another
                  namespace. This field applies to VaultAuths that do not name a connection. The VaultConnection must also allow the
                  namespaces of those VaultAuths.
                maxLength: 317
                type: string
            type: object
          status:
            default:
              observedGeneration: -1
            description: |-
              VaultAuthGlobalStatus reports whether the VaultAuthGlobal's own settings are valid. The status does not depend on any
              VaultAuth.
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

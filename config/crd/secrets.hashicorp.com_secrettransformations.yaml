---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  name: secrettransformations.secrets.hashicorp.com
spec:
  group: secrets.hashicorp.com
  names:
    categories:
    - vault
    kind: SecretTransformation
    listKind: SecretTransformationList
    plural: secrettransformations
    singular: secrettransformation
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.status
      name: Status
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1beta1
    schema:
      openAPIV3Schema:
        description: SecretTransformation holds templates and filters that several
          resources share.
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
            description: SecretTransformationSpec holds templates and filters that
              several resources share.
            properties:
              allowedNamespaces:
                description: |-
                  AllowedNamespaces lists the namespaces whose resources may refer to this SecretTransformation; "*" allows all. Default:
                  only the SecretTransformation's own namespace.
                items:
                  type: string
                type: array
              excludes:
                description: Excludes lists regular expressions. A source key is dropped
                  if it matches one of them.
                items:
                  type: string
                maxItems: 128
                type: array
              includes:
                description: Includes lists regular expressions. If the list is not
                  empty, a source key is kept only if it matches one of them.
                items:
                  type: string
                maxItems: 128
                type: array
              sourceTemplates:
                description: SourceTemplates are helper templates that other templates
                  can call. They do not produce keys.
                items:
                  description: SourceTemplate is a helper template, which can contain
                    {{ define }} blocks.
                  properties:
                    name:
                      description: Name of the template. Other templates call it with
                        {{ template "NAME" . }}.
                      type: string
                    text:
                      description: Text of the template.
                      type: string
                  required:
                  - text
                  type: object
                maxItems: 64
                type: array
              templates:
                additionalProperties:
                  description: Template is a Go template. The template can refer to
                    .Secrets, .Metadata, .Labels and .Annotations.
                  properties:
                    name:
                      description: Name of the template. An entry of transformationRefs
                        can select the template by this name.
                      type: string
                    text:
                      description: Text of the template.
                      type: string
                  required:
                  - text
                  type: object
                description: Templates maps keys of the Secret to templates.
                maxProperties: 512
                type: object
            type: object
          status:
            default:
              observedGeneration: -1
            description: SecretTransformationStatus reports whether all templates
              and filters are valid.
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
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources:
      status: {}

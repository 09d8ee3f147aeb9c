{{/*
Templates that both charts use. Edit the file in charts/vault: go test -tags integration ./test/integration/charts -update copies it to the operator's chart.
*/}}

{{/* HOST/OWNER if make publish pushed this chart, or else "". It is an annotation, because --reuse-values would replace a value. */}}
{{- define "strongroom.registry" -}}
{{- index .Chart.Annotations "strongroom/registry" -}}
{{- end -}}

{{/* Helm's arguments for a chart from the same source as this one: dict "name" … "version" (may be a range) "root" $. */}}
{{- define "strongroom.chart" -}}
{{- with include "strongroom.registry" .root -}}
  oci://{{ . }}/charts/{{ $.name }} --version {{ squote $.version }}
  {{- if index $.root.Chart.Annotations "strongroom/plain-http" }} --plain-http{{ end -}}
{{- else -}}
  ./dist/helm/{{ .name }}
{{- end -}}
{{- end -}}

{{/* The default repository of an image: dict "name" (strongroom or strongroom-operator) "root" $. */}}
{{- define "strongroom.repository" -}}
{{- with include "strongroom.registry" .root }}{{ . }}/{{ end }}{{ .name -}}
{{- end -}}

{{/* An image reference: dict "repository" … "tag" …. The tag may be a digest, or end with one. */}}
{{- define "strongroom.image" -}}
{{- $tag := toString .tag | trimPrefix "@" -}}
{{- .repository }}{{ hasPrefix "sha256:" $tag | ternary "@" ":" }}{{ $tag -}}
{{- end -}}

{{/*
Whose image this is: dict "repository" … "tag" … "inherited" (the repository is the default one) "since" (the first version of the product that the value names in
HashiCorp's chart) "root" $. The result is "repository" or "tag" for the part that is another product's, "unsure", or "" for Strongroom's.
A private repository called vault may hold either product, so its tag decides. The other products have versions below 3.0.
*/}}
{{- define "strongroom.image.origin" -}}
{{- $path := regexReplaceAll "(@.*|:[^/]*)$" (regexReplaceAll "@.*$" (lower .repository) "") "" -}}
{{- $tag := regexReplaceAll "@.*$" (toString .tag) "" -}}
{{- $name := base $path -}}
{{- $version := regexFind "^v?\\d{1,3}\\.\\d{1,3}(\\.\\d+)?([-_+]|$)" $tag | regexFind "\\d+\\.\\d+" | default "0.0" -}}
{{- $ours := regexFind "\\d+\\.\\d+" .root.Chart.AppVersion | default "0.0" -}}
{{- $foreignTag := semverCompare (printf ">%s.0, >=%s.0, <3.0.0" $ours .since) (printf "%s.0" $version) -}}
{{- if .root.Values.global.skipImageCheck -}}
{{- else if regexMatch "^v?\\d[\\d.]*[-_+](ent|ubi)\\b" $tag -}}
  {{- or .inherited (contains "strongroom" $name) | ternary "tag" "repository" -}}
{{- else if or .inherited (contains "strongroom" $name) -}}
  {{- if $foreignTag }}{{ .inherited | ternary "tag" "unsure" }}{{ else if and .inherited (eq $tag "latest") }}unsure{{ end -}}
{{- else if regexMatch "openbao|vault-(enterprise|k8s|csi-provider)" $name -}}repository
{{- else if regexMatch "(^|[-_])vault(-secrets-operator|-fips)?$" $name -}}
  {{- if or $foreignTag (regexMatch "(^|[-_/])(hashicorp|bitnami|chainguard)[a-z]*[-_/]" $path) -}}repository
  {{- else if and (eq $version "0.0") (regexMatch "^((index\\.)?docker\\.io/)?(library/)?vault$" $path) -}}repository
  {{- else if eq $version "0.0" -}}unsure
  {{- end -}}
{{- end -}}
{{- end -}}

{{/* Refuses all images of other products at once: dict "images" (YAML: arguments of strongroom.image.origin by value) "name" (of our image) "root" $. */}}
{{- define "strongroom.image.check" -}}
{{- $problems := list -}}
{{- range $value, $image := fromYaml .images -}}
  {{- $origin := include "strongroom.image.origin" (set $image "root" $.root) -}}
  {{- if eq $origin "repository" -}}
    {{- $problems = append $problems (printf "%s names %s, which is not Strongroom's image" $value (include "strongroom.image" $image)) -}}
  {{- else if eq $origin "tag" -}}
    {{- $problems = append $problems (printf "%s.tag is %s, which is not a version of Strongroom" $value $image.tag) -}}
  {{- end -}}
{{- end -}}
{{- with $problems -}}
  {{- $repository := include "strongroom.repository" $ -}}
  {{- fail (printf "%s. Remove the repository and the tag, or set them to your copy of %s:%s. If the image is Strongroom's, set global.skipImageCheck=true" (join "; " .) $repository $.root.Chart.AppVersion) -}}
{{- end -}}
{{- end -}}

{{/* A warning for each image that may be another product's. The arguments are those of strongroom.image.check. */}}
{{- define "strongroom.image.warnings" -}}
{{- range $value, $image := fromYaml .images -}}
{{- if eq (include "strongroom.image.origin" (set $image "root" $.root)) "unsure" }}
{{ $value }}: the name or the tag suggests HashiCorp's image, which does not work with this chart. If your image is a copy of {{ $.name }}, set global.skipImageCheck=true
{{- end -}}
{{- end -}}
{{- end -}}

{{/*
The values that differ from their defaults, one per line: dict "values" … "defaults" … "open" (paths of maps that take any key) "path" (a prefix).
A line is "set PATH", or "unknown PATH" for a name that the defaults lack.
*/}}
{{- define "strongroom.values.changed" -}}
{{- range $name, $value := .values -}}
  {{- $path := print $.path ($name | replace "\n" " ") -}}
  {{- $default := index $.defaults $name -}}
  {{- $given := or $value (has (toJson $value) (list "false" "0")) -}}
  {{- if or (kindIs "invalid" $value) (deepEqual $value $default) -}}
  {{- else if not (hasKey $.defaults $name) -}}
    {{- if $given }}{{ print "unknown " $path "\n" }}{{ end -}}
  {{- else if and $default (kindIs "map" $default) (kindIs "map" $value) (not (has $path $.open)) -}}
    {{- include "strongroom.values.changed" (dict "values" $value "defaults" $default "open" $.open "path" (print $path ".")) -}}
  {{- else if and (or $given $default) (ne (toJson $value) (toJson $default)) -}}
    {{- print "set " $path "\n" -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{/*
Warnings about values that are set and have no effect, one per line. They name values, and never show their contents.
dict "rules" (lines of "PATH PATH…: reason"; the widest section applies, then the first line) "implicit" (YAML: defaults that values.yaml leaves out) "open" … "root" $.
*/}}
{{- define "strongroom.values.ignored" -}}
{{- $defaults := mergeOverwrite (fromYaml .implicit) (.root.Files.Get "files/defaults.yaml" | fromYaml) -}}
{{- $values := omit .root.Values "defaultsRestored" -}}
{{- if contains "/charts/" .root.Template.BasePath -}}
  {{- /* A parent chart passes down its own global values, and the condition of the dependency. */ -}}
  {{- $values = omit $values "enabled" -}}
  {{- $global := dict -}}
  {{- range $name, $_ := $defaults.global }}{{ $_ := set $global $name (index $values.global $name) }}{{ end -}}
  {{- $_ := set $values "global" $global -}}
{{- end -}}
{{- $reasons := dict -}}
{{- range .rules | splitList "\n" | compact | reverse -}}
  {{- $rule := splitn ": " 2 . -}}
  {{- range splitList " " $rule._0 }}{{ $_ := set $reasons . $rule._1 }}{{ end -}}
{{- end -}}
{{- $paths := dict -}}
{{- range include "strongroom.values.changed" (dict "values" $values "defaults" $defaults "open" .open "path" "") | splitList "\n" | compact -}}
  {{- $change := splitn " " 2 . -}}
  {{- $reason := "" -}}
  {{- $section := list -}}
  {{- range splitList "." $change._1 -}}
    {{- $section = append $section . -}}
    {{- $reason = $reason | default (get $reasons (join "." $section)) -}}
  {{- end -}}
  {{- with $reason | default (eq $change._0 "unknown" | ternary "this chart has no such value. Check the spelling and the indentation against values.yaml" "") -}}
    {{- $_ := set $paths . (append (index $paths . | default list) $change._1) -}}
  {{- end -}}
{{- end -}}
{{- range $reason, $names := $paths }}
{{ join ", " $names }}: ignored, because {{ $reason }}
{{- end -}}
{{- end -}}

{{/*
Refuses a null where the default is less safe than "off" or "none", which the user may have meant: dict "paths" (a list) "root" $.
Helm deletes a null, so this looks for a key that is missing from its section. With --reuse-values a new key is missing too, so never list one.
*/}}
{{- define "strongroom.values.refuseEmpty" -}}
{{- $empty := list -}}
{{- range $path := .paths -}}
  {{- $section := dict -}}
  {{- $value := $.root.Values.defaultsRestored.given -}}
  {{- range splitList "." $path -}}
    {{- $section = $value -}}
    {{- $value = index ($value | default dict) . -}}
  {{- end -}}
  {{- if and (kindIs "map" $section) (kindIs "invalid" $value) }}{{ $empty = append $empty $path }}{{ end -}}
{{- end -}}

{{- with $empty -}}
  {{- fail (printf "these values are empty (null), and their defaults would weaken TLS or grant access: %s. Set each one, or remove it from your values to accept its default" (join ", " .)) -}}
{{- end -}}
{{- end -}}

{{/* "true" if this upgrade must be compared with the live objects. A confirmation names one revision, so --reuse-values cannot carry it to the next. */}}
{{- define "strongroom.upgrade.unconfirmed" -}}
{{- if and .Release.IsUpgrade (ne (int .Values.defaultsRestored.given.confirmRevision) (int .Release.Revision)) }}true{{ end -}}
{{- end -}}

{{/* The last revision's status, or "" if unknown. Use it only in rare cases: with another storage driver, Helm may lack the right to read Secrets. */}}
{{- define "strongroom.upgrade.lastStatus" -}}
{{- $name := printf "sh.helm.release.v1.%s.v%d" .Release.Name (sub .Release.Revision 1) -}}
{{- lookup "v1" "Secret" .Release.Namespace $name | dig "metadata" "labels" "status" "" -}}
{{- end -}}

{{/*
"true" if the user set a value that is null in values.yaml: list $ PATH.

--reuse-values carries a release's stored defaults from one upgrade to the next. Those without confirmRevision have no such nulls.
They match the live objects, unless a failed upgrade has changed those. Only then can a default be mistaken for a request.
*/}}
{{- define "strongroom.upgrade.isExplicit" -}}
{{- $root := first . -}}
{{- $given := $root.Values.defaultsRestored.given -}}
{{- $value := $given -}}
{{- $default := $root.Files.Get "files/defaults.yaml" | fromYaml -}}
{{- range splitList "." (last .) -}}
  {{- $value = index ($value | default dict) . -}}
  {{- $default = index $default . -}}
{{- end -}}

{{- $mayBeOldDefault := and (not (hasKey $given "confirmRevision")) (eq (toJson $value) (toJson $default)) -}}
{{- if kindIs "invalid" $value -}}
{{- else if not $mayBeOldDefault -}}true
{{- else if ne (include "strongroom.upgrade.lastStatus" $root) "failed" -}}true
{{- end -}}
{{- end -}}

{{/* Fails if there are losses: dict "losses" (one per line) "root" $. */}}
{{- define "strongroom.upgrade.refuse" -}}
{{- $release := .root.Release -}}
{{- /* A subchart's values are under its name: parent/charts/vault/templates gives "vault.". */ -}}
{{- $prefix := regexReplaceAll "^[^/]+|/templates$" .root.Template.BasePath "" -}}
{{- $prefix = regexReplaceAll "/charts/([^/]+)" $prefix "${1}." -}}

{{- with .losses | replace ", set " (print ", set " $prefix) | splitList "\n" | compact | uniq -}}
  {{- fail (join "\n" (list
    (printf "nothing was changed, because this upgrade would:\n  - %s" (join "\n  - " .))
    "With --set, --values or --reset-values, Helm forgets the release's values. To keep them, use --reset-then-reuse-values."
    (printf "Helm does not reuse a failed upgrade's values, so pass those again. To see them, run: helm get values %s -n %s" $release.Name $release.Namespace)
    (printf "To make all these changes on purpose, add --set %sconfirmRevision=%d" $prefix $release.Revision))) -}}
{{- end -}}
{{- end -}}

{{- /* What Kubernetes would refuse halfway is refused here, with the way out. */ -}}
{{- range $role := list "fe" "be" }}
{{- $set := printf "%s-%s" (include "dorisgo.name" $) $role }}
{{- $v := index $.Values $role }}
{{- with lookup "apps/v1" "StatefulSet" $.Release.Namespace $set }}
{{- $old := list }}{{ $oldAmounts := list }}
{{- range .spec.volumeClaimTemplates }}
{{- $class := dig "spec" "storageClassName" "" . }}
{{- $old = append $old (printf "%s %s" $class .spec.resources.requests.storage) }}
{{- $oldAmounts = append $oldAmounts (list $class (include "dorisgo.bytes" .spec.resources.requests.storage)) }}
{{- end }}
{{- $new := list }}{{ $newAmounts := list }}
{{- range ternary (list $v.disk) $v.disks (eq $role "fe") }}
{{- $class := default "" .storageClass }}
{{- $new = append $new (printf "%s %s" $class .size) }}
{{- $newAmounts = append $newAmounts (list $class (include "dorisgo.bytes" .size)) }}
{{- end }}
{{- if not (deepEqual $oldAmounts $newAmounts) }}
{{- fail (printf "the disks of %s cannot change in place, from %s to %s. docs/kubernetes.md, section \"Larger or more disks\", says how" $set (toJson $old) (toJson $new)) }}
{{- end }}
{{- end }}
{{- end }}

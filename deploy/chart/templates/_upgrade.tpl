{{/*
Fails an upgrade that asks a volume for something that no start can do, so that the old pod keeps running. It takes the
root and the installed StatefulSet, which is empty at the first install and under "helm template". Only a ready
pod proves that the volume holds what its flags say.
*/}}
{{- define "brokersim.checkUpgrade" -}}
{{- $v := (first .).Values -}}
{{- $pod := dig "spec" "template" "spec" dict (last .) -}}
{{- $args := list -}}
{{- range $pod.containers }}{{ if eq .name "brokersim" }}{{ $args = .args }}{{ end }}{{ end -}}
{{- $claim := "" -}}
{{- range $pod.volumes }}{{ if eq .name "data" }}{{ $claim = dig "persistentVolumeClaim" "claimName" "" . }}{{ end }}{{ end -}}
{{- $ready := dig "status" "readyReplicas" 0 (last .) -}}
{{- if and $ready $v.persistence.enabled (has "--data-dir=/data" $args) (eq $claim ($v.persistence.existingClaim | default "")) -}}
{{- range $args -}}
  {{- $flag := has . ($v.extraArgs | default list) | ternary "" . -}}
  {{- $parts := regexSplit "[=:]" $flag 5 -}}
  {{- /* Without --grow, the value has to be lowered after a decommission. */ -}}
  {{- if and (has "--grow" $args) (regexMatch "^--brokers=" $flag) (gt (int (last $parts)) (int $v.brokers)) -}}
    {{- fail (printf "the volume holds %s brokers, and an upgrade removes none; keep brokers at %[1]s, and use the command \"brokersim decommission\" in the pod" (index $parts 1)) -}}
  {{- end -}}
  {{- if and (regexMatch "^--coordinators=" $flag) (ne (int (last $parts)) (int $v.coordinators)) -}}
    {{- fail (printf "the volume holds %s coordinator nodes, and their number cannot change; keep coordinators at %[1]s, or uninstall and delete the volume" (index $parts 1)) -}}
  {{- end -}}
  {{- if regexMatch "^--topic=[^:=]+:[0-9]+:[0-9]+" $flag -}}
    {{- range $v.topics -}}
      {{- $fewer := or (lt (int (.partitions | default 1)) (int (index $parts 2))) (lt (int (.replicas | default (min 3 $v.brokers))) (int (index $parts 3))) -}}
      {{- if and (eq .name (index $parts 1)) $fewer -}}
        {{- fail (printf "the volume holds topic %s with partitions=%s and replicas=%s, and an upgrade lowers neither; keep those numbers, or take the topic out of topics" .name (index $parts 2) (index $parts 3)) -}}
      {{- end -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

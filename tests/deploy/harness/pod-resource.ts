/** The part of a pod (`v1`) that `NodeAgent` needs. */
export type PodResource = {
  readonly metadata: {
    readonly name: string;
    readonly namespace: string;
    readonly uid: string;
    readonly deletionGracePeriodSeconds?: number;
    readonly deletionTimestamp?: string;
  };
  readonly spec: {
    readonly nodeName?: string;
    readonly subdomain: string;
    readonly containers: readonly ContainerResource[];
    readonly volumes?: readonly VolumeResource[];
    readonly securityContext: { readonly runAsUser: number; readonly runAsGroup: number };
    readonly serviceAccountName: string;
    readonly terminationGracePeriodSeconds: number;
  };
  readonly status: { readonly conditions?: readonly { readonly type: string; readonly status: string }[] };
};

export type ContainerResource = {
  readonly name: string;
  readonly image: string;
  readonly command?: readonly string[];
  readonly args?: readonly string[];
  readonly env?: readonly {
    readonly name: string;
    readonly value?: string;
    readonly valueFrom?: { readonly fieldRef?: { readonly fieldPath: string } };
  }[];
  readonly ports?: readonly { readonly name: string; readonly containerPort: number }[];
  readonly readinessProbe: {
    readonly httpGet: { readonly path: string; readonly port: string };
    readonly timeoutSeconds: number;
  };
  readonly volumeMounts?: readonly {
    readonly name: string;
    readonly mountPath: string;
    readonly subPath?: string;
  }[];
  readonly lifecycle?: { readonly preStop: { readonly exec: { readonly command: readonly string[] } } };
};

type VolumeResource = {
  readonly name: string;
  readonly persistentVolumeClaim?: { readonly claimName: string };
  readonly secret?: { readonly secretName: string };
  readonly projected?: object;
};

/**
 * The environment of a container. Kubernetes replaces `$(NAME)` only if NAME was defined before, and otherwise leaves it
 * as it is.
 */
export function environmentOf(
  pod: PodResource,
  { env = [] }: ContainerResource,
): Readonly<Record<string, string>> {
  const environment: Record<string, string> = {};
  for (const { name, value, valueFrom } of env) {
    environment[name] =
      valueFrom?.fieldRef !== undefined
        ? ({ 'metadata.name': pod.metadata.name, 'metadata.namespace': pod.metadata.namespace }[
            valueFrom.fieldRef.fieldPath
          ] ?? '')
        : (value ?? '').replace(
            /\$\((\w+)\)/g,
            (reference, known: string) => environment[known] ?? reference,
          );
  }
  return environment;
}

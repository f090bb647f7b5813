/**
 * The etcd version whose API this server implements. Clients read it to choose features: kube-apiserver requires
 * 3.5.13, and Patroni accepts only numbers.
 */
export const etcdVersion = '3.7.0';

/** The environment variables that a user's program inherits. */

const withheld: readonly RegExp[] = [
  // A node tunes the allocator to save memory (live/service/node-environment), which slows down PyTorch.
  /^MALLOC_/u,
  // Orrery's secrets, and the paths to them.
  /^ORRERY_(?:NODE_(?!ID$|ROLE$|INDEX$)|PEER$|CHAIN$)/u,
  /^ORRERY_.*(?:QUEUE|VAULT|BACKUP|PASSPHRASE|PASSWORD|TOKEN|KEY)/u,
  /^OTEL_EXPORTER_OTLP_.*HEADERS$/u,
];

/**
 * The user's own variables stay, such as PATH, CUDA_VISIBLE_DEVICES and HF_TOKEN. A command can set any other itself.
 */
export function programEnvironment(environment: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const isInherited = (name: string): boolean => !withheld.some((pattern) => pattern.test(name));
  return Object.fromEntries(Object.entries(environment).filter(([name]) => isInherited(name)));
}

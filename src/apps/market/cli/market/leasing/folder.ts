/** The files in the folder of a data lease's model. `proof` has the format of `orrery chain prove`. */
export const leaseFiles = {
  model: 'model.safetensors',
  artifact: 'artifact.json',
  proof: 'lease.json',
  terms: 'terms.json',
  manifests: 'consents.txt',
} as const;

/**
 * The folder of a joint lease has the merged model under the same name. Each member has a folder like that of a single
 * lease, with its last merged round, and beside that its earlier models. `place` and `round` count from 1.
 */
export const jointFiles = {
  index: 'joint.json',
  member: (place: number): string => `lease-${place}`,
  earlier: (round: number): string => `round-${round}.safetensors`,
} as const;

/** The beginning of `jointFiles.index`, which also counts the `leases`. */
export const jointFormat = { format: 'orrery joint lease', version: 1 } as const;

/** The files in the folder of a data lease's model. `proof` has the format of `orrery chain prove`. */
export const leaseFiles = {
  model: 'model.safetensors',
  artifact: 'artifact.json',
  proof: 'lease.json',
  terms: 'terms.json',
  manifests: 'consents.txt',
} as const;

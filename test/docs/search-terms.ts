/** The field's terms for which a reader may search, by the page below docs that must be found. */
const termsByPage: Readonly<Record<string, readonly string[]>> = {
  'guides/coverage': ['mutation testing'],
  'guides/hunting': ['fault injection', 'chaos engineering'],
  'guides/operations': ['linearizability'],
  'guides/runs': ['deterministic simulation'],
  'guides/searching': ['fuzzing'],
  'learning/compression': ['quantization', 'sparsification', 'communication cost', 'error feedback'],
  'learning/consent': ['right to be forgotten', 'unlearning'],
  'learning/data': ['non-IID', 'data heterogeneity', 'label skew'],
  'learning/evaluation': ['class imbalance'],
  'learning/federation': ['cross-silo'],
  'learning/leakage': ['gradient inversion', 'gradient leakage', 'membership inference'],
  'learning/own-jobs': ['vertical federated learning'],
  'learning/privacy': ['gradient clipping'],
  'learning/robust-learning': ['model poisoning', 'data poisoning', 'free rider'],
  'learning/statistics': ['federated analytics'],
  'learning/strategies': ['non-IID', 'client drift', 'local SGD', 'personalization', 'learning rate schedule'],
  'learning/text': ['LoRA'],
  'learning/tuning': ['hyperparameter'],
  'systems/asynchronous/README': ['staleness'],
  'systems/inference/README': ['pipeline parallelism', 'KV cache'],
  'systems/learning/README': ['straggler', 'client dropout'],
  'systems/learning/rounds': ['client selection', 'client sampling', 'partial participation', 'cross-device'],
  'systems/swarm/gossip-averaging': ['decentralized SGD'],
};

/** Pairs of a term and the path of its page from the root. */
export const searchTerms: readonly (readonly [term: string, path: string])[] = Object.entries(termsByPage).flatMap(
  ([page, terms]) => terms.map((term) => [term, `docs/${page}.md`] as const),
);

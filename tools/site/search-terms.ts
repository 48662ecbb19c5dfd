/**
 * The field's terms for which a reader may search, by the page below docs that must be found. The site gives them to
 * its search as the keywords of that page.
 */
const termsByPage: Readonly<Record<string, readonly string[]>> = {
  'guides/hunting': ['fault injection', 'chaos engineering', 'fuzzing', 'mutation testing'],
  'guides/operations': ['linearizability'],
  'guides/runs': ['deterministic simulation'],
  'learning/consent': ['right to be forgotten', 'unlearning'],
  'learning/data': ['non-IID', 'data heterogeneity', 'label skew'],
  'learning/privacy': ['gradient clipping', 'gradient inversion', 'gradient leakage', 'membership inference'],
  'learning/robust-learning': ['model poisoning', 'data poisoning', 'free rider'],
  'learning/sites': ['cross-silo', 'federated analytics', 'class imbalance'],
  'learning/text': ['LoRA'],
  'learning/ways-of-training': [
    'quantization',
    'sparsification',
    'communication cost',
    'error feedback',
    'non-IID',
    'client drift',
    'local SGD',
    'personalization',
    'learning rate schedule',
    'hyperparameter',
    'client selection',
    'client sampling',
    'partial participation',
    'cross-device',
  ],
  'reference/topics/algorithms': ['vertical federated learning'],
  'systems/asynchronous/README': ['staleness'],
  'systems/inference/README': ['pipeline parallelism', 'KV cache'],
  'systems/learning/README': ['straggler', 'client dropout'],
  'systems/swarm/gossip-averaging': ['decentralized SGD'],
};

/** Pairs of a term and the path of its page from the root. */
export const searchTerms: readonly (readonly [term: string, path: string])[] = Object.entries(termsByPage).flatMap(
  ([page, terms]) => terms.map((term) => [term, `docs/${page}.md`] as const),
);

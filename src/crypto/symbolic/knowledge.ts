/**
 * What an intruder can compute from some terms. It first takes them apart as far as its keys reach, and then composes
 * on demand (`analz` and `synth` of Paulson, "The inductive approach to verifying cryptographic protocols", 1998). Each
 * result has a recipe.
 */
import { keyBytes } from '../primitives.ts';
import { recipeOf, type Recipe } from '../recipes.ts';
import { rsaSecretOf } from './primitives.ts';
import { byNumber, type Term, type Terms } from './terms.ts';

export type Given = readonly [Term, Recipe];

export class Knowledge {
  /** What it was given or found inside, ordered by number. */
  readonly held: readonly Term[];
  readonly #terms: Terms;
  /** Never overwritten, so no recipe depends on itself. */
  readonly #recipes = new Map<Term, Recipe>();
  readonly #unknown = new Set<Term>();

  constructor(terms: Terms, given: readonly Given[]) {
    this.#terms = terms;
    const held = new Set<Term>();
    for (let found = given; found.length > 0;) {
      for (const [term, recipe] of found) {
        held.add(term);
        if (!this.#recipes.has(term) && term.is !== 'bytes') this.#recipes.set(term, recipe);
      }
      this.#unknown.clear();
      found = [...held].flatMap((term) => this.#inside(term)).filter(([term]) => !held.has(term));
    }
    this.held = [...held].sort(byNumber);
  }

  has(term: Term): boolean {
    return this.recipeFor(term) !== undefined;
  }

  recipeFor(term: Term): Recipe | undefined {
    if (this.#unknown.has(term)) return undefined;
    const recipe = this.#recipes.get(term) ?? this.#composed(term);
    if (recipe === undefined) this.#unknown.add(term);
    else this.#recipes.set(term, recipe);
    return recipe;
  }

  #composed({ is, name, parts, bytes }: Term): Recipe | undefined {
    if (is === 'random' || is === 'hole') return undefined;
    if (is === 'own') return recipeOf('own', name, String(bytes.length));
    if (is === 'bytes') return `0x${name}`;
    if (is === 'word') return name;
    const direct = this.#call(is, parts);
    if (direct !== undefined || is !== 'agree' || parts[1]!.is !== 'publicKey') return direct;
    return this.#call(is, [parts[1]!.parts[0]!, this.#terms.apply('publicKey', keyBytes, parts[0]!)]);
  }

  #call(call: string, parts: readonly Term[]): Recipe | undefined {
    return parts.every((part) => this.has(part))
      ? { call, inputs: parts.map((part) => this.recipeFor(part)!) }
      : undefined;
  }

  #inside(term: Term): readonly Given[] {
    const { is, parts } = term;
    const opened = (content: Term, recipe: Recipe | undefined): Given[] =>
      recipe === undefined ? [] : [[content, recipe]];
    if (is === 'seal') return opened(parts[4]!, this.#call('decrypt', [...parts.slice(0, 3), term]));
    if (is === 'rsaWrap') return opened(parts[1]!, this.#call('rsaUnwrap', [rsaSecretOf(this.#terms, term), term]));
    if (is !== 'concat') return [];
    let at = 0;
    return parts.map((part) => [
      part,
      recipeOf('slice', this.recipeFor(term)!, String(at), String((at += part.bytes.length))),
    ]);
  }
}

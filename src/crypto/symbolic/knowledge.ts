/**
 * What an intruder can compute from some terms. It first decomposes them as far as its keys allow, and then composes
 * terms on demand (`analz` and `synth` of Paulson, "The inductive approach to verifying cryptographic protocols",
 * 1998). Each derived term has a *recipe*, which says how to compute it.
 */
import { keyBytes } from '../primitives.ts';
import { recipeOf, type Recipe } from '../recipes.ts';
import { rsaSecretOf } from './primitives.ts';
import { byNumber, type Term, type Terms } from './terms.ts';

export type Given = readonly [Term, Recipe];

export class Knowledge {
  /** The terms that the intruder was given or has extracted from them, ordered by number. */
  readonly held: readonly Term[];
  readonly #terms: Terms;
  /** A term's recipe is never overwritten, so that no recipe depends on itself. */
  readonly #recipes = new Map<Term, Recipe>();
  readonly #underivable = new Set<Term>();

  constructor(terms: Terms, given: readonly Given[]) {
    this.#terms = terms;
    const held = new Set<Term>();
    for (let newTerms = given; newTerms.length > 0;) {
      for (const [term, recipe] of newTerms) {
        held.add(term);
        if (!this.#recipes.has(term) && term.is !== 'bytes') this.#recipes.set(term, recipe);
      }
      this.#underivable.clear();
      newTerms = [...held].flatMap((term) => this.#decompose(term)).filter(([term]) => !held.has(term));
    }
    this.held = [...held].sort(byNumber);
  }

  has(term: Term): boolean {
    return this.recipeFor(term) !== undefined;
  }

  recipeFor(term: Term): Recipe | undefined {
    if (this.#underivable.has(term)) return undefined;
    const recipe = this.#recipes.get(term) ?? this.#compose(term);
    if (recipe === undefined) this.#underivable.add(term);
    else this.#recipes.set(term, recipe);
    return recipe;
  }

  #compose({ is, name, parts, bytes }: Term): Recipe | undefined {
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

  /** The terms that the intruder can extract from a term, by decrypting or slicing it. */
  #decompose(term: Term): readonly Given[] {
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

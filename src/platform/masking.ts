/**
 * Masks credentials in all that a command prints and reports.
 *
 * A command learns them as it loads scenarios (scenario/programs/learn-secrets.ts). Until it has a masker, and outside
 * of a command, every text stays as it is. Nothing that a run computes or a replay compares may pass through here.
 */
import type { CallTimeline } from '../kernel/verdicts/call-timeline.ts';

/** What is used of programs/wire/masker.ts, which most commands need not load. */
export interface TextMasker {
  readonly secrets: readonly string[];
  with(secrets: readonly string[]): TextMasker;
  listSpellings(which: 'all' | 'distinct'): readonly string[];
  listCredentialsIn(text: string): string[];
  maskText(text: string): string;
  maskKnown(text: string): string;
}

/**
 * The most credentials that are remembered after being recognized only by their form. They are later sought in files.
 */
const recognizedMax = 16;

let commandCount = 0;
let masker: TextMasker | undefined;
const recognized = new Set<string>();
/** The values of `--set` that hold credentials, each with its masked form. */
const maskedOverrides = new Map<string, string>();

/** Starts masking for a command. Call the returned function at the command's end, to forget its credentials. */
export function startMasking(): () => void {
  commandCount += 1;
  return () => {
    commandCount -= 1;
    if (commandCount > 0) return;
    masker = undefined;
    recognized.clear();
    maskedOverrides.clear();
  };
}

/** Whether a command that masks is under way. */
export const isMasking = (): boolean => commandCount > 0;

const hints = [
  /program|:\/\/|--\w|Bearer |Basic |\b(?:hf_|gh._|sk[-_]|eyJ|xox|glpat)/u,
  /(?:pass|pw|secret|token(?!s\W+\d)|credential|auth|cookie|jwt|key|session|[_-]sig|_salt)[\w-]{0,12}["']? ?[:=]/iu,
];

/** A quick test of YAML, JSON or a flag, which spares most runs the loading of the masker. */
export const mayHoldCredentials = (text: string): boolean => hints.some((hint) => hint.test(text));

/** Masks with this masker too, until the command ends. */
export function addMasker(added: TextMasker): void {
  if (isMasking()) masker = masker?.with(added.secrets) ?? added;
}

/** Shows a value of `--set` in its masked form, until the command ends. */
export function addMaskedOverride(override: string, masked: string): void {
  maskedOverrides.set(override, masked);
}

/** The credentials that the command has learned. */
export const listKnownSecrets = (): readonly string[] => masker?.secrets ?? [];

/** Masks a text of users' code, such as a log line or an error: known credentials, and all that looks like one. */
export function maskText(text: string): string {
  if (masker === undefined) return text;
  const masked = masker.maskText(text);
  if (masked === text) return text;
  for (const found of masker.listCredentialsIn(text)) {
    if (recognized.size < recognizedMax) recognized.add(found);
  }
  return masked;
}

/** Masks known credentials in any output. JSON, HTML and commands keep their syntax. */
export function maskKnown(text: string): string {
  let shown = text;
  for (const [override, masked] of maskedOverrides) shown = shown.replaceAll(override, () => masked);
  return masker?.maskKnown(shown) ?? shown;
}

/** The flags of a printed command for these values of `--set`, without credentials. */
export const listSetFlags = (overrides: readonly string[]): string[] =>
  overrides.flatMap((override) => ['--set', maskKnown(override)]);

interface FindingTexts {
  readonly message: string;
  readonly facts?: readonly { readonly words: string }[];
  readonly signature?: string;
  readonly timeline?: CallTimeline;
}

const maskWords = <Part extends { readonly words: string }>(part: Part): Part => ({
  ...part,
  words: maskText(part.words),
});

/**
 * Masks the credentials in a finding's texts. Its class, property and node are left unchanged, because they identify
 * it.
 */
export function maskFinding<Finding extends FindingTexts>(finding: Finding): Finding {
  if (masker === undefined) return finding;
  const { message, facts, signature, timeline } = finding;
  return {
    ...finding,
    message: maskText(message),
    ...(facts && { facts: facts.map(maskWords) }),
    ...(signature !== undefined && { signature: maskText(signature) }),
    ...(timeline && { timeline: { ...timeline, calls: timeline.calls.map(maskWords) } }),
  };
}

/** A masker of all credentials that the command has learned or seen; undefined if there are none. */
export function collectCredentials(): TextMasker | undefined {
  const all = masker?.with([...recognized]);
  return all?.secrets.length === 0 ? undefined : all;
}

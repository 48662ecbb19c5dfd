/**
 * Keeps invented and vague words out of comments, identifiers, strings and documents. Words that also have an ordinary
 * technical meaning (record, piece, lane, room for) are not checked.
 */
import type { Finding } from './finding.ts';
import { isUnder } from './import-rules.ts';
import type { SourceFile } from './sources.ts';

/** The folders and files that the rule applies to. */
const checkedPaths: readonly string[] = [
  'ARCHITECTURE.md',
  'README.md',
  'docs',
  'page',
  'src',
  'tools/bench',
  'tools/release',
];

/** Each pattern matches one whole word in lower case. */
const replacements: readonly (readonly [word: RegExp, instead: string])[] = [
  [/^weather$/u, 'write "environment"'],
  [/^decrees?$/u, 'write "log entry"'],
  [/^liars?$/u, 'write "Byzantine node"'],
  [/^treaty$/u, 'write "contract"'],
  [/^conductors?$/u, 'write "fault injector"'],
  [/^doors?$/u, 'write "connection gater" or "entry point"'],
  [/^circles?$/u, 'write "cycle" or "liveness"'],
  [/^bowls?$/u, 'write "quadratic model"'],
  [/^rooms$/u, 'write "folders"'],
  [/^house$/u, 'write "built-in"'],
  [/^anew$/u, 'write "again"'],
  [/^(?:whoever|whatever|nobody|somebody)$/u, 'name the node, process, file or user that the sentence is about'],
];

/** Exact spellings that must stay, with the reason. Code may use them; prose must put them in backticks. */
const promisedSpellings: ReadonlyMap<string, string> = new Map([
  ['bowl', 'a model name in scenarios'],
  ['circle', 'an SVG element and a Vega mark'],
  ['circleFrom', 'a key of model checking results'],
  ['Circles', 'an exported alias of LivenessSearch'],
  ['decree', 'a key of messages, observations and stored log entries'],
  ['Decree', 'an exported alias of LogCommand'],
  ['DecreeSchema', 'an exported alias of LogCommandSchema'],
  ['foundSomebody', 'a guard, by which coverage and mutation results name transitions'],
  ['liar', 'part of a reason in traces'],
  ['liars', 'a key of `tolerates` and of the input of adversaries'],
  ['oneDecreeAtEachIndex', 'an exported alias of oneEntryAtEachIndex'],
  ['proposeDecree', 'an exported alias of proposeCommand'],
  ['somebodyTakesPart', 'an exported guard'],
  ['tryAnew', 'an exported action'],
  ['workersPerDecreeMax', 'an exported alias of workersPerEntryMax'],
  ['weather', 'a former key for the environment'],
]);

const anyReplaced = new RegExp(replacements.map(([word]) => word.source.slice(1, -1)).join('|'), 'iu');
const commentLine = /^\s*(?:\/\/|\/?\*)/u;

/** Findings on the terms of one file, code or Markdown. */
export function checkTerms({ path, text }: SourceFile): Finding[] {
  if (!checkedPaths.some((place) => isUnder(path, place))) return [];
  // These files hold nothing but aliases.
  if (path.startsWith('src/former/')) return [];
  // The gallery is generated, and shows the names of studies and their axes.
  if (isUnder(path, 'docs/gallery')) return [];
  // This page is generated too, and quotes the titles of tests.
  if (path === 'docs/reference/threats.md') return [];
  let isFenced = false;
  return text.split('\n').flatMap((line, index) => {
    if (line.trimStart().startsWith('```')) isFenced = !isFenced;
    if (!anyReplaced.test(line)) return [];
    const isProse = path.endsWith('.md') ? !isFenced : commentLine.test(line);
    return namesIn(line, isProse).flatMap((name) => {
      const words = name.split(/(?<=[a-z])(?=[A-Z])/u).map((word) => word.toLowerCase());
      const instead = replacements.find(([pattern]) => words.some((word) => pattern.test(word)))?.[1];
      return instead === undefined
        ? []
        : [{ file: path, line: index + 1, what: `"${name}" is not a plain term`, instead }];
    });
  });
}

/** The words and identifiers of a line, except promised spellings in code, code spans and link targets. */
function namesIn(line: string, isProse: boolean): string[] {
  return line.split(/(`[^`]*`|\]\([^)]*\))/u).flatMap((part, index) => {
    const isCode = !isProse || index % 2 === 1;
    return (part.match(/[A-Za-z]+/gu) ?? []).filter((name) => !(isCode && promisedSpellings.has(name)));
  });
}

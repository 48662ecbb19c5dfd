/**
 * Fills the templates of a privacy notice and of terms from the inventory and the operator's details, and checks the
 * result.
 */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as Schema from 'effect/Schema';
import { toHex } from '../../kernel/encoding/bytes.ts';
import { printable, printableJson } from '../../kernel/text/plain-words.ts';
import { orRefuse } from '../../platform/refused.ts';
import { sha256Node } from '../../platform/sha256.ts';
import { replaceFile } from '../../platform/whole-file.ts';
import type { ResolvedScenario } from '../../scenario/resolved.ts';
import { CommandRefused } from '../../terminal/command-refused.ts';
import { exitCodes } from '../../terminal/exit-codes.ts';
import type { Surroundings } from '../../terminal/surroundings.ts';
import {
  inventoryOf,
  operatorFile,
  readInventory,
  readYaml,
  rolesOf,
  scenarioAt,
  unlistedRoles,
  type Inventory,
} from './inventory.ts';
import { passed, unchecked, unless, type Outcome } from './outcome.ts';

const documents = ['privacy-notice.md', 'terms.md'];
const Text = Schema.optionalKey(Schema.String);

const DetailsSchema = Schema.Struct({
  service: Text,
  operator: Text,
  address: Text,
  contact: Text,
  effective: Text,
  purpose: Text,
  legalBasis: Text,
  logRetention: Text,
  backupRetention: Text,
  recipients: Text,
  locations: Text,
  answerWithin: Text,
  authority: Text,
  liability: Text,
  noticePeriod: Text,
  law: Text,
  /** What each of the operator's own roles stores. */
  roles: Schema.optionalKey(Schema.Record(Schema.String, Schema.String)),
});

type Details = typeof DetailsSchema.Type;

/**
 * Text stays text: on one line, with all that Markdown or HTML would obey escaped. No template begins a line with a
 * detail.
 */
const asText = (text: string): string =>
  printable(text.trim().replaceAll(/\s+/gu, ' ')).replaceAll(/[\\`*_{}[\]<>#|~&!$]/gu, '\\$&');

const textOrPlaceholder = (name: string, text: string | undefined): string =>
  text?.trim() ? asText(text) : `[TO FILL: ${name}]`;
const unfilledIn = (text: string): string[] => [
  ...new Set(Array.from(text.matchAll(/\[TO FILL: ([^\]]*)\]|\{\{(\w+)\}\}/gu), ([, marked, bare]) => marked ?? bare!)),
];

async function noticedInventory(scenario: ResolvedScenario): Promise<Inventory> {
  const inventory = inventoryOf(await readInventory(), scenario);
  return { ...inventory, entries: inventory.entries.filter(({ inNotices = true }) => inNotices) };
}

/** The last line of a document. It changes when the nodes store or disclose something else. */
function markOf(inventory: Inventory, scenario: ResolvedScenario): string {
  const digest = sha256Node(Buffer.from(JSON.stringify([inventory, rolesOf(scenario)])));
  return `<!-- orrery inventory ${toHex(digest).slice(0, 16)} -->`;
}

function tableOf(entries: Inventory['entries']): string {
  const rows = entries.map(({ holds, roles, purpose, retention }) =>
    [holds, roles?.join(', ') ?? 'all', purpose, retention].map(asText),
  );
  return [['What', 'Nodes', 'Why', 'How long'], ['---', '---', '---', '---'], ...rows]
    .map((row) => `| ${row.join(' | ')} |`)
    .join('\n');
}

function fieldsOf(
  { entries, disclosures }: Inventory,
  scenario: ResolvedScenario,
  given: Details,
): Map<string, string> {
  const { roles = {}, ...details } = given;
  const list = (items: readonly string[]): string => items.map((item) => `- ${item}`).join('\n');
  const [personal = [], derived = []] = ['yes', 'derived'].map((which) =>
    entries.filter((entry) => entry.personal === which),
  );
  const stores = new Map(Object.entries(roles));
  const own = unlistedRoles(scenario).map(
    (role) => `Nodes of the role ${asText(role)} store: ${textOrPlaceholder(`roles.${role}`, stores.get(role))}`,
  );
  return new Map([
    ...Object.entries(details).map(([name, text]) => [name, textOrPlaceholder(name, text)] as const),
    ['personalData', [tableOf(personal), ...own].join('\n\n')],
    ['derivedData', tableOf(derived)],
    ['stored', list([...[...personal, ...derived].map(({ holds }) => asText(holds)), ...own])],
    ['disclosures', disclosures.map(({ says }) => asText(says)).join(' ')],
    ['roles', list(rolesOf(scenario).map(asText))],
  ]);
}

export interface NoticeFlags {
  readonly operator?: string;
  readonly out: string;
  readonly replace?: boolean;
  readonly set: readonly string[];
  readonly json?: boolean;
}

/** `orrery privacy notice`. */
export async function notice(place: string, flags: NoticeFlags, surroundings: Surroundings): Promise<number> {
  const { terminal, engine } = surroundings;
  const { scenario, notes } = await scenarioAt(place, flags.set, (await engine()).systems);
  for (const note of notes) terminal.words(note);
  const inventory = await noticedInventory(scenario);
  const fields = fieldsOf(
    inventory,
    scenario,
    flags.operator === undefined ? {} : await readYaml(flags.operator, DetailsSchema),
  );
  const files = documents.map((name) => join(flags.out, name));
  const texts = documents
    .map((name) =>
      readFileSync(operatorFile(name), 'utf8').replaceAll(
        /\{\{(\w+)\}\}/gu,
        (_, field: string) => fields.get(field) ?? textOrPlaceholder(field, undefined),
      ),
    )
    .map((text) => `${text}\n${markOf(inventory, scenario)}\n`);
  // An interrupted command has written only the first document.
  const isResumed = !files.every(existsSync);
  const existing = files.find(
    (file, index) => existsSync(file) && !(isResumed && readFileSync(file, 'utf8') === texts[index]),
  );
  if (existing !== undefined && flags.replace !== true) {
    throw new CommandRefused(
      `${existing} exists already, and may have been edited: give --replace, or another folder with --out`,
    );
  }
  for (const [index, file] of files.entries()) replaceFile(file, texts[index]!);
  const unfilled = unfilledIn(texts.join('\n'));
  if (flags.json === true) terminal.result(printableJson({ files, unfilled }));
  else terminal.result(`Wrote ${files.join(' and ')}. They are filled templates, and not legal advice.`);
  if (unfilled.length > 0) {
    terminal.words(`These fields are marked TO FILL; give them in the file of --operator: ${unfilled.join(', ')}.`);
  }
  return exitCodes.pass;
}

export async function checkNotices(scenario: ResolvedScenario, folder: string | undefined): Promise<Outcome> {
  const remedy =
    'write them with `orrery privacy notice DEPLOYMENT --operator FILE`, and name their folder with --notices';
  if (folder === undefined) return unchecked('no privacy notice and terms were named', remedy);
  const mark = markOf(await noticedInventory(scenario), scenario);
  return unless(
    documents
      .map((name) => join(folder, name))
      .flatMap((file) => {
        const text = orRefuse('read', file, () => readFileSync(file, 'utf8'));
        const unfilled = unfilledIn(text);
        return [
          ...(unfilled.length === 0 ? [] : [`${file} has unfilled fields: ${unfilled.join(', ')}`]),
          ...(text.includes(mark) ? [] : [`${file} was not filled from what the nodes of this deployment store`]),
        ];
      }),
    remedy,
    passed('the privacy notice and the terms are filled, and fit the roles'),
  );
}

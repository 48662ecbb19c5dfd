/** Generates the end of docs/reference/invitations.md. No scenario names a steward, so no system's page has these. */
import { rosterProtocol } from '../../src/authoring/protocols/roster/protocol.ts';
import { queueProtocol } from '../../src/protocols/learning/queue/protocol.ts';
import { code, table } from './markdown.ts';
import { replaceGeneratedPart } from './written-text.ts';

const introduction = `## Observations and invariants of stewards

A scenario with [\`invite\`](../guides/membership.md#invitations-and-trainings) has these observations, for \`expect\` and
\`at: { observe: … }\`. Its [invariants](#invariants-of-invited-networks) are checked in every run.`;

/** The text of the page, which ends with each protocol's observations and invariants. */
export function invitationsPage(): string {
  const sections = [rosterProtocol, queueProtocol].flatMap(({ name, about, records, recordFields, invariants }) => {
    const listFields = (kind: string): string =>
      Object.keys(recordFields?.[kind] ?? {})
        .map(code)
        .join(', ');
    const observations = Object.entries(records).map(([kind, meaning]) => [code(kind), meaning, listFields(kind)]);
    return [
      `### ${name}`,
      about,
      table(['observation', 'meaning', 'fields'], observations),
      table(
        ['invariant'],
        invariants.map((invariant) => [code(invariant.name)]),
      ),
    ];
  });
  return replaceGeneratedPart('docs/reference/invitations.md', '# Invitations', [introduction, ...sections]);
}

/**
 * Stops a stored model that has a column about consent as a feature. Such a column chooses the rows and is no feature,
 * so the model fits no data that are read today. It may also have learned from persons who refused.
 */
import type { ValueMap } from '../../../kernel/codec.ts';
import { parseEncoding, type Encoding } from '../../../ml/data/encoding.ts';
import { meaningOfColumn } from '../../../ml/data/persons/column-names.ts';
import { columnNamed } from '../../../ml/data/table/layout.ts';
import { quoted } from '../../../ml/data/table/values.ts';
import { asTrainedSection } from './provenance.ts';

/** The cause, and what to do if it is mistaken; undefined if no feature of the model is among `askingConsent`. */
export function describeConsentFeature(
  model: Encoding | undefined,
  askingConsent: readonly string[] = [],
): string | undefined {
  const feature = model?.columns?.find(({ column }) => askingConsent.includes(column));
  if (feature === undefined) return undefined;

  const name = quoted(feature.column);
  return (
    `has the column ${name} as a feature, so its training may include persons who refused. That column asks for ` +
    `consent, so it only chooses the rows. If it means something else, write consentColumns: { ${name}: ignore } ` +
    'beside dataset'
  );
}

/** A node with a stored share has no table whose cells it could judge, so only a name that leaves no doubt counts. */
export function whyShareLacksConsent(prepared: ValueMap): string | undefined {
  const encoding = parseEncoding(asTrainedSection(prepared).modelProvenance?.encoding);
  const declared = Object.keys(prepared['consentColumns'] ?? {});
  const asksForConsent = (name: string): boolean => {
    const { match, holds } = meaningOfColumn(name) ?? {};
    const isQuestion = match === 'unambiguous' && holds !== 'starts' && holds !== 'ends';
    return isQuestion && !declared.some((other) => columnNamed(name, [name], other) === 0);
  };

  const features = encoding?.columns?.map(({ column }) => column) ?? [];
  const cause = describeConsentFeature(encoding, features.filter(asksForConsent));
  return (
    cause && `${cause}. Otherwise, repeat orrery deploy into a new folder, for a new training. Nothing was changed`
  );
}

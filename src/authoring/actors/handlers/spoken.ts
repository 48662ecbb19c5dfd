/**
 * Joins the protocols that a role speaks, or that a property watches, so that handlers see one set of messages,
 * observations and options.
 */
import type { ValueMap } from '../../../kernel/codec.ts';
import { omitOptionalNames } from '../../protocols/optional-names.ts';
import { checkProtocol, type SchemaFields, type Protocol } from './protocol.ts';
import type { Protocols } from './role-types.ts';

export function toProtocolList(owner: string, given: Protocols): readonly Protocol[] {
  const protocols = [...new Set([given].flat())];
  if (protocols.length === 0) checkProtocol(owner, undefined);
  for (const protocol of protocols) checkProtocol(owner, protocol);
  return protocols;
}

const namesByNoun = {
  message: ({ fields }: Protocol): string[] => Object.keys(fields.messages),
  observation: (protocol: Protocol): string[] => Object.keys(omitOptionalNames(protocol).records),
  option: ({ fields }: Protocol): string[] => Object.keys(fields.options),
};

/** Throws if two protocols use one name for such things. */
export function checkDisjoint(owner: string, protocols: readonly Protocol[], noun: keyof typeof namesByNoun): void {
  const definers = new Map<string, Protocol>();
  for (const protocol of protocols) {
    for (const name of namesByNoun[noun](protocol)) {
      const earlier = definers.get(name);
      // Built-in protocols of one system may list the same observation.
      const isShared = noun === 'observation' && earlier?.records[name] === protocol.records[name];
      if (earlier !== undefined && !isShared) {
        throw new Error(
          `the protocols "${earlier.name}" and "${protocol.name}" of ${owner} both define the ${noun} "${name}": rename it in one`,
        );
      }
      definers.set(name, protocol);
    }
  }
}

/** The kinds and fields of all protocols. It only checks what handlers do: hosts get the protocols themselves. */
export function joinProtocols(protocols: readonly Protocol[]): Protocol {
  if (protocols.length === 1) return protocols[0]!;
  const all = <Table extends object>(tableOf: (protocol: Protocol) => Table): Table =>
    Object.assign({}, ...protocols.map(tableOf));
  return {
    ...protocols[0]!,
    name: protocols.map(({ name }) => name).join(' + '),
    messages: protocols.flatMap(({ messages }) => messages),
    records: all(({ records }) => records),
    fields: {
      messages: all(({ fields }) => fields.messages),
      observations: all(({ fields }) => fields.observations),
      options: all(({ fields }) => fields.options),
    },
  };
}

/**
 * What a protocol adds to `node.options`. A protocol made by `typedProtocol` adds its section under that section's key.
 */
function optionsOf(
  { name, section, nestsOptions }: Protocol & { readonly nestsOptions?: boolean },
  config: ValueMap,
): unknown {
  if (section === undefined) return undefined;
  return nestsOptions === true ? { [section.key]: config[section.configures ?? section.key] } : config[name];
}

/** All options of a node: those of its protocols, and those of the role `name` itself if it declares `own` ones. */
export function readNodeOptions(
  name: string,
  own: SchemaFields | undefined,
  protocols: readonly Protocol[],
  config: ValueMap,
): ValueMap {
  return Object.assign({}, ...protocols.map((protocol) => optionsOf(protocol, config)), own && config[name]);
}

/** What programs import from `orrery/protocols/define`. src/former-paths.txt leads that path here. */
import { defineMessage as defineTypedMessage, type MessageDefinition } from './define.ts';

export {
  type MessageDefinition,
  type LargestBlob,
  NodeIdSchema,
  BlobRefSchema,
  PrivateRefSchema,
  DigestSchema,
  CountSchema,
  between,
  listOf,
  type Measure,
  type SectionDefinition,
  type SummaryUse,
  type ProgramDefinition,
  type PrepareInput,
  SectionRefused,
  withoutModules,
  type RunWithModel,
  type RunArtifact,
  type ArtifactDefinition,
  type ArtifactWords,
  type RunOutcome,
  type ProtocolDefinition,
  defineProtocol,
  declaredKey,
} from './define.ts';

/** All kinds have one type here, so a list or a map that is inferred from one kind takes the others too. */
export const defineMessage: (...parts: Parameters<typeof defineTypedMessage>) => MessageDefinition = defineTypedMessage;

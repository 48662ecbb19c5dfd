/** `defineMessage` with the type that it has in `orrery/protocols/define`. */
import { defineMessage as defineTypedMessage, type MessageDefinition } from '../authoring/protocols/define.ts';

/** All kinds have one type here, so a list or a map that is inferred from one kind takes the others too. */
export const defineMessage: (...parts: Parameters<typeof defineTypedMessage>) => MessageDefinition = defineTypedMessage;

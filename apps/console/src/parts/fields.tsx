import { useEffect, useId, useRef } from "preact/hooks";
import type { Field } from "../actions/action.ts";
import type { FormError } from "../model/form-errors.ts";

interface FieldsProps {
  fields: readonly Field[];
  values: readonly string[];
  error: FormError | undefined;
  onChange: (values: string[]) => void;
}

/** The fields of a dialog. The field that an error concerns is marked, and gets the focus. */
export function Fields({ fields, values, error, onChange }: FieldsProps) {
  const element = useRef<HTMLDivElement>(null);
  useEffect(() => element.current?.querySelector<HTMLElement>("[aria-invalid=true]")?.focus(), [error]);
  if (fields.length === 0) return null;
  return (
    <div class="fields" ref={element}>
      {fields.map(
        (field, at) =>
          !field.isHidden?.(values) && (
            <Input
              key={field.label}
              field={field}
              value={values[at]!}
              isInvalid={at === error?.at}
              onChange={(value) => onChange(values.with(at, value))}
            />
          ),
      )}
    </div>
  );
}

interface InputProps {
  field: Field;
  value: string;
  isInvalid: boolean;
  onChange: (value: string) => void;
}

function Input({ field, value, isInvalid, onChange }: InputProps) {
  const { label, choices, placeholder, isHalf, isMultiline, isOptional } = field;
  const onInput = (event: Event): void => onChange((event.target as HTMLInputElement).value);
  const props = { id: useId(), value, onInput, required: !isOptional, "aria-invalid": isInvalid };
  const typed = { ...props, placeholder, spellcheck: false };
  return (
    <label for={props.id} class={isHalf ? "half" : ""}>
      {label}
      {choices ? (
        <select {...props}>
          {choices.map((choice) => (
            <option key={choice}>{choice}</option>
          ))}
        </select>
      ) : isMultiline ? (
        <textarea rows={Math.max(5, field.initial?.split("\n").length ?? 0)} {...typed} />
      ) : (
        <input {...typed} />
      )}
    </label>
  );
}

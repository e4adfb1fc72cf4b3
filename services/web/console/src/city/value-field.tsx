/** Fields for the value of a rule, in the units that people use. */
import { useEffect, useRef } from 'preact/hooks';
import { t } from '../locale/language';
import { namedValues } from './plain';
import { fieldText, numberIn, quantityOf, roundingText, storedNumber } from './quantity';

interface NumberProps {
  /** The key of the rule, which decides the unit. */
  rule: string;
  currency: string;
  text: string;
  change: (text: string) => void;
  /** For a field that is not in a label. */
  label?: string | undefined;
  placeholder?: string | undefined;
  isOptional?: boolean;
  isChanged?: boolean;
}

export function NumberField({ rule, currency, text, change, label, placeholder, isOptional = false, isChanged = false }: NumberProps) {
  const input = useRef<HTMLInputElement>(null);
  const quantity = quantityOf(rule, currency);
  const stored = storedNumber(text, quantity);
  const example = fieldText(2.5 * quantity.factor, quantity);
  const advice = quantity.decimals > 0 ? t(`Enter a number such as ${example}.`, `Geben Sie eine Zahl wie ${example} ein.`) : t('Enter a whole number.', 'Geben Sie eine ganze Zahl ein.');
  const problem = text.trim() !== '' && stored === undefined ? advice : '';
  useEffect(() => input.current?.setCustomValidity(problem), [problem]);
  const rounding = roundingText(text, quantity);
  return (
    <>
      <span class="with-unit" data-changed={isChanged} data-wrong={problem !== ''} data-money={quantity.isMoney}>
        <input ref={input} aria-label={label} value={text} placeholder={placeholder} required={!isOptional} inputMode="decimal" autocomplete="off" onInput={(event) => change(event.currentTarget.value)} />
        <span>{quantity.unit}</span>
      </span>
      {rounding && <small class="hint">{rounding}</small>}
    </>
  );
}

const isChoice = (value: string) => Number.isNaN(numberIn(value));

/** The value for the API of what a `ValueField` has. Undefined if it is not valid. */
export function typedValue(key: string, typed: string, before: string, currency: string): string | undefined {
  if (key.endsWith('.name')) return typed.trim() || undefined;
  if (isChoice(before)) return typed;
  const stored = storedNumber(typed, quantityOf(key, currency), numberIn(before));
  return stored === numberIn(before) ? before : stored?.toString();
}

interface ValueProps {
  rule: string;
  currency: string;
  /** The value as the API has it. */
  value: string;
  /** What the operator has entered, if anything. */
  typed: string | undefined;
  change: (typed: string) => void;
  isChanged: boolean;
  label?: string;
}

/** A text, a choice or a number, as the rule needs it. */
export function ValueField({ rule, currency, value, typed, change, isChanged, label }: ValueProps) {
  const common = { 'aria-label': label, 'data-changed': isChanged, value: typed ?? value };
  if (rule.endsWith('.name')) return <input {...common} required maxLength={60} autocomplete="off" onInput={(event) => change(event.currentTarget.value)} />;
  if (!isChoice(value)) {
    const text = typed ?? fieldText(numberIn(value), quantityOf(rule, currency));
    return <NumberField rule={rule} currency={currency} text={text} change={change} label={label} isChanged={isChanged} />;
  }
  const named = ['true', 'false'].includes(value) ? { true: t('yes', 'ja'), false: t('no', 'nein') } : namedValues(rule);
  const options = value in named ? named : { ...named, [value]: value };
  return (
    <select {...common} onChange={(event) => change(event.currentTarget.value)}>
      {Object.entries(options).map(([option, text]) => (
        <option key={option} value={option}>
          {text}
        </option>
      ))}
    </select>
  );
}

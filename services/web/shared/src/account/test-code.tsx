/** The code that a test city has "sent" to a phone. In the city of a fleet, this shows nothing. */
import { useEffect, useState } from 'preact/hooks';
import { texts } from '../locale/texts';
import { askTestCity } from '../gateway/visit';
import './test-code.css';

const t = texts(
  { why: 'This test city sends no SMS. Your code:', use: 'Use this code' },
  { why: 'Diese Teststadt sendet keine SMS. Ihr Code:', use: 'Diesen Code verwenden' },
);

/** It reads the code when it appears, so it needs a new `key` for each code that is sent. */
export function TestCode({ phone, enter }: { phone: string; enter: (code: string) => void }) {
  const [code, setCode] = useState<string>();
  useEffect(() => {
    void askTestCity<{ code: string }>(`/v1/codes/${encodeURIComponent(phone)}`).then((sent) => setCode(sent?.code));
  }, [phone]);
  if (!code) return null;
  return (
    <div class="test-code">
      <p role="status">
        {t().why} <strong translate={false}>{code}</strong>
      </p>
      <button type="button" onClick={() => enter(code)}>
        {t().use}
      </button>
    </div>
  );
}

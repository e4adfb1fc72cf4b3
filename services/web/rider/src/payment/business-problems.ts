/** Why a customer does not pay for a ride. Importing this module makes the texts known. */
import { addProblemTexts } from '../../../shared/src/locale/problems';
import { texts } from '../../../shared/src/locale/texts';

const t = texts(
  {
    CUSTOMER_NOT_FOUND: 'You can no longer book on this account. Choose another payment method.',
    CUSTOMER_BLOCKED: 'This account is not accepting bookings at the moment. Choose another payment method.',
    CUSTOMER_IN_OTHER_CITY: 'This account is for another city. Choose another payment method.',
    CREDIT_LIMIT_REACHED: 'This account has reached its limit. Choose another payment method.',
    ORDER_OUTSIDE_HOURS: 'This account does not cover rides at this time. Choose another time or payment method.',
    ORDER_OUTSIDE_AREAS: 'This account covers only rides from or to certain places. Choose another payment method.',
    ORDER_OVER_LIMIT: 'This ride exceeds the account’s fare limit. Choose another payment method.',
    ORDER_FOR_OTHERS_NOT_ALLOWED: 'This account covers only your own rides.',
    DESTINATION_REQUIRED: 'A ride on this account needs a destination.',
    COST_CENTRE_INVALID: 'Tap Business, and choose the cost centre again.',
    BILLING_FIELD_INVALID: 'Tap Business, and check what you have entered.',
    QUOTE_FOR_ANOTHER_PAYER: 'The price is out of date. Check the new one.',
    VOUCHER_NOT_FOUND: 'This voucher is invalid or has expired. Check the code.',
    VOUCHER_NOT_VALID: 'The voucher is not valid on this day. Choose another payment method.',
    VOUCHER_USED_UP: 'The voucher is used up. Choose another payment method.',
    VOUCHER_BUDGET_EXCEEDED: 'The voucher does not cover this ride. Choose another payment method.',
  },
  {
    CUSTOMER_NOT_FOUND: 'Sie können nicht mehr auf diese Rechnung bestellen. Wählen Sie eine andere Zahlungsart.',
    CUSTOMER_BLOCKED: 'Auf diese Rechnung kann gerade nicht bestellt werden. Wählen Sie eine andere Zahlungsart.',
    CUSTOMER_IN_OTHER_CITY: 'Dieses Kundenkonto gilt in einer anderen Stadt. Wählen Sie eine andere Zahlungsart.',
    CREDIT_LIMIT_REACHED: 'Dieses Kundenkonto hat sein Limit erreicht. Wählen Sie eine andere Zahlungsart.',
    ORDER_OUTSIDE_HOURS: 'Zu dieser Zeit gehen keine Fahrten auf diese Rechnung. Wählen Sie eine andere Zeit oder Zahlungsart.',
    ORDER_OUTSIDE_AREAS: 'Nur Fahrten von oder zu bestimmten Orten gehen auf diese Rechnung. Wählen Sie eine andere Zahlungsart.',
    ORDER_OVER_LIMIT: 'Diese Fahrt kostet mehr, als auf diese Rechnung gehen darf. Wählen Sie eine andere Zahlungsart.',
    ORDER_FOR_OTHERS_NOT_ALLOWED: 'Nur Ihre eigenen Fahrten gehen auf diese Rechnung.',
    DESTINATION_REQUIRED: 'Eine Fahrt auf diese Rechnung braucht ein Ziel.',
    COST_CENTRE_INVALID: 'Tippen Sie auf Geschäftlich, und wählen Sie die Kostenstelle noch einmal.',
    BILLING_FIELD_INVALID: 'Tippen Sie auf Geschäftlich, und prüfen Sie Ihre Angaben.',
    QUOTE_FOR_ANOTHER_PAYER: 'Der Preis ist nicht mehr aktuell. Prüfen Sie den neuen.',
    VOUCHER_NOT_FOUND: 'Diesen Gutschein gibt es nicht, oder er ist beendet. Prüfen Sie den Code.',
    VOUCHER_NOT_VALID: 'Der Gutschein gilt an diesem Tag nicht. Wählen Sie eine andere Zahlungsart.',
    VOUCHER_USED_UP: 'Der Gutschein ist verbraucht. Wählen Sie eine andere Zahlungsart.',
    VOUCHER_BUDGET_EXCEEDED: 'Der Gutschein reicht für diese Fahrt nicht. Wählen Sie eine andere Zahlungsart.',
  },
);

addProblemTexts(t);

// Validates electronic invoices in the three steps of KoSIT's validator: the schema of UBL 2.1, the
// rules of EN 16931, and those of XRechnung if a file declares it. A warning fails, too.

import java.io.File;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import javax.xml.XMLConstants;
import javax.xml.transform.stream.StreamSource;
import javax.xml.validation.Schema;
import javax.xml.validation.SchemaFactory;
import net.sf.saxon.s9api.Processor;
import net.sf.saxon.s9api.SaxonApiException;
import net.sf.saxon.s9api.XdmDestination;
import net.sf.saxon.s9api.XdmItem;
import net.sf.saxon.s9api.XdmNode;
import net.sf.saxon.s9api.XsltExecutable;
import org.xml.sax.SAXException;

public class Validate {
    // The schemas of UBL import these without a location, so they are read first.
    static final List<String> IMPORTS = List.of(
            "schemas/CCTS_CCT_SchemaModule.xsd",
            "schemas/xmldsig-core-schema.xsd",
            "schemas/XAdES01903v132-201601.xsd",
            "schemas/XAdES01903v141-201601.xsd");
    static final String UBL = "external/schemas/ubl21/maindoc/UBL-%s-2.1.xsd";
    static final String EN_16931 = "external/schematron/1.3.16/ubl/EN16931-UBL-validation.xslt";
    static final String XRECHNUNG = "external/schematron/3.0.2/XRechnung-UBL-validation.xslt";

    final Processor saxon = new Processor(false);
    final Map<String, Schema> schemas = new HashMap<>();
    final Map<String, XsltExecutable> rules = new HashMap<>();

    public static void main(String[] files) throws Exception {
        var validator = new Validate();
        var areValid = files.length > 0;
        for (var file : files) {
            areValid &= validator.report(new File(file));
        }
        System.exit(areValid ? 0 : 1);
    }

    boolean report(File file) throws Exception {
        var problems = new ArrayList<String>();
        var standard = "EN 16931";
        try {
            var document = saxon.newDocumentBuilder().build(file);
            var root = select(document, "local-name(/*)").equals(List.of("CreditNote")) ? "CreditNote" : "Invoice";
            schema(root).newValidator().validate(new StreamSource(file));
            problems.addAll(violations(EN_16931, document));
            if (!select(document, "/*/*:CustomizationID[contains(., 'xrechnung')]").isEmpty()) {
                standard = "XRechnung 3.0";
                problems.addAll(violations(XRECHNUNG, document));
            }
        } catch (SAXException | SaxonApiException error) {
            problems.add(error.getMessage());
        }
        System.out.printf("%s: %s %s%n", file, problems.isEmpty() ? "valid" : "NOT valid", standard);
        problems.forEach(problem -> System.out.println("  " + problem));
        return problems.isEmpty();
    }

    Schema schema(String root) throws SAXException {
        if (!schemas.containsKey(root)) {
            var factory = SchemaFactory.newInstance(XMLConstants.W3C_XML_SCHEMA_NS_URI);
            var sources = Stream.concat(IMPORTS.stream(), Stream.of(UBL.formatted(root))).map(Validate::resource);
            schemas.put(root, factory.newSchema(sources.toArray(StreamSource[]::new)));
        }
        return schemas.get(root);
    }

    List<String> violations(String path, XdmNode document) throws SaxonApiException {
        if (!rules.containsKey(path)) {
            rules.put(path, saxon.newXsltCompiler().compile(resource(path)));
        }
        var report = new XdmDestination();
        var transformer = rules.get(path).load();
        transformer.setInitialContextNode(document);
        transformer.setDestination(report);
        transformer.transform();
        return select(report.getXdmNode(), "//*:failed-assert[not(@flag = 'information')] ! (@flag || ': ' || normalize-space())");
    }

    List<String> select(XdmNode node, String xpath) throws SaxonApiException {
        return saxon.newXPathCompiler().evaluate(xpath, node).stream().map(XdmItem::getStringValue).toList();
    }

    static StreamSource resource(String path) {
        return new StreamSource(ClassLoader.getSystemResource(path).toString());
    }
}
